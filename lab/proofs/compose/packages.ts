/** Debian 13's Docker engine with its plug-ins, a registry, and the program that the images are made of. */
export const dockerPackages = ['docker.io', 'docker-cli', 'docker-compose', 'docker-buildx', 'docker-registry', 'busybox-static'];
