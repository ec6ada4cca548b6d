/** A support bundle keeps only the words and fields that it knows. Old journals have some that the source no longer has. */

export const retiredWords = `
  /dev/stdin /issue /prove /run/openrc/started anew apk-refresh apk-upgrade best by-repository creation del dnf-refresh dnf-upgrade
  enabled-runtime estimates excluding hour journals list-unit-files loan.returned loan.taken
  maintainer milliseconds not-undone numeric observation plannedwork
  probes proxroll_hook rc-service repeats retrieve saves secrets ssh-copy-id unattended unrecorded-kill year`;
