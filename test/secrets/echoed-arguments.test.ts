/** Tests that an argument is masked in the form in which a program receives it, however it is written. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { createArgvMask, createShellCodeMask } from '../../src/model/secrets/echoed-arguments.ts';

/** Each of these is shell code that prints one short secret. */
const commands = String.raw`
printf %s "Zq7\$k9P\$w2X"
printf %s horse\'battery
printf %s Zq\$x1
printf %s 'Zq'\''x1'
printf %s Zq\ x1
printf %s "Zq\"x1"
printf %s "Zq\x1"
printf %s Zq"x"'1'
printf %s $'Zq\x27x\0611'
printf %s "@{KEY:-Zqx1}"
printf %s @{KEY:=Z\$x1}
KEY=Zq\&x1; printf %s "$KEY"
printf %s "$(printf %s "Z q\$1")"
sh -c 'printf %s "Zq\$x1"'
sh -c "sh -c 'printf %s Zq\\;x1'"`
  .replaceAll('@', '$')
  .trim()
  .split('\n');

for (const code of [...commands, 'printf %s Zq\\\nx1', "# don't ask\nprintf %s 'Z q'\\''1'"])
  test(`masks what bash makes of ${JSON.stringify(code)}`, () => {
    const printed = execFileSync('bash', ['--norc', '-c', code], { encoding: 'utf8', env: { PATH: '/usr/bin:/bin' } });
    assert.equal(createShellCodeMask(code)(`refused ${printed} again`), 'refused [secret] again');
    assert.equal(createArgvMask(['/bin/bash', '-c', code])(`refused ${printed} again`), 'refused [secret] again');
  });

test("masks an argument that a shell's trace has quoted again", () => {
  assert.equal(createShellCodeMask(String.raw`app "Zq'x1"`)(String.raw`+ app 'Zq'\''x1'`), "+ app '[secret]'");
});

for (const [argument, printed] of [
  ['http://app/?k=Zq%2Fx%2B1%3D', 'Zq/x+1='],
  ['http://app/?a=1&k=Z+q%21&b=2', 'Z q!'],
  ['http://app/?k=Z+q%21', 'Z+q!'],
  ['http://app/?k=Zq=x1', 'Zq=x1'],
  ['http://app/?k=Z%C3%A4%ZZ', 'Zä%ZZ'],
  ['postgres://me:Zq%40x1@db/app', 'Zq@x1'],
  ['--key=Zq=x1', 'Zq=x1'],
] as const)
  test(`masks ${printed} from ${argument}`, () => {
    assert.equal(createArgvMask(['app', argument])(`key ${printed} refused`), 'key [secret] refused');
    assert.equal(createShellCodeMask(`app '${argument}'`)(`key ${printed} refused`), 'key [secret] refused');
  });

test('masks the query of a check, but not its address', () => {
  const mask = createShellCodeMask('app', ['http://intranet:8989/health?k=Zq%2Fx1', 'tcp://database:5432']);
  assert.equal(mask('intranet:8989/health and database refuse Zq/x1'), 'intranet:8989/health and database refuse [secret]');
});
