/** Lists the versions that the module stream of each installed package has. Source: seen with dnf 4.14 and rpm 4.18. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../../clients/core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, textQuery, type Query } from '../../../../../clients/core/query.ts';
import type { StreamBuild } from '../../../../../model/packages/dnf-fixes.ts';

/** A package's label begins with `NAME:STREAM:`. dnf fails if no repository has any of the streams, which then have no versions. */
const script = `labels=$(rpm -qa --qf '%|MODULARITYLABEL?{label:%{NAME}:%{MODULARITYLABEL}\\n}|') || exit
streams=$(printf '%s\\n' "$labels" | cut -d: -f3,4 | grep '^[A-Za-z0-9]' | sort -u)
[ -n "$streams" ] || exit 0
info=$(dnf -q --setopt=color=never module info $streams 2>&1) ||
  case $info in *'No matching Modules'*) ;; *) printf '%s\\n' "$info" >&2; exit 1;; esac
printf '%s\\n' "$labels" "$info" | awk '
  /^label:/ { split($0, field, ":"); own[field[2]] = field[3] ":" field[4]; next }
  $1 == "Name" { module = $3 }
  $1 == "Stream" { stream = module ":" $3; state = index($0, "[a]") ? "active" : "inactive" }
  $NF !~ /[.]src$/ && match($NF, /-[0-9]+:/) {
    name = substr($NF, 1, RSTART - 1)
    if (name in own && own[name] == stream) print stream, state, name, substr($NF, RSTART + 1)
  }' | sort -u`;

const linePattern = /^([\w.+:-]{1,200}) (active|inactive) (\w[\w.+-]{0,199}) (\d{1,9}:[\w.+~^-]{1,180})\.\w{1,16}$/;

export const dnfStreamBuildsQuery: Query<readonly StreamBuild[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'sh', '-c', script, 'dnf-streams'),
  (text, source) =>
    nonEmptyLines(text).map((line) => {
      const [stream, state, name, version] = matchOutputOrThrow(line, linePattern, 'a package of a module', source);
      return { name, version, stream, isActive: state === 'active' };
    }),
);
