import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isPublicWord } from '../../../src/report/bundle/public-words.ts';
import { collectSourceWords } from '../../../src/report/bundle/scan-sources.ts';

test('collects the words of strings, but none of comments or identifiers', () => {
  const message = '// bravo\nexport const charlie = (delta: string) => `Echo ${delta} foxtrot`;';
  const model = 'interface Golf { readonly hotel?: string }';
  assert.deepEqual(collectSourceWords({ model: [model], messages: [message], parsersAndCommands: ['export const india = /juliet/;'] }), {
    messageWords: 'echo foxtrot',
    fieldNames: 'hotel',
    outputWords: 'juliet',
  });
});

// Nobody reviews the list, so this test notices when a new message would make such a name public.
test('no usual name of a guest is a public word', () => {
  const names = `
    adguard authentik bao bitwarden caddy emby forgejo frigate gitea gitlab grafana haos homeassistant immich influxdb jellyfin jenkins
    keycloak mariadb minecraft mongodb mosquitto mysql nextcloud nginx openbao opnsense paperless pfsense pihole plex portainer postgres
    radarr redis sonarr syncthing traefik truenas vault vaultwarden wireguard wordpress zigbee2mqtt`;
  assert.deepEqual(names.trim().split(/\s+/).filter(isPublicWord), []);
});
