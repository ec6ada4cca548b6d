import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findDataServer } from '../../../src/model/database-detection/data-servers.ts';

for (const [program, places, server] of [
  ['postgresql@15-main.service', [], 'database'],
  ['mariadbd', [], 'database'],
  ['prometheus-postgres-exporter.service', [], undefined],
  ['redistribute.service', [], undefined],
  ['postfix@-.service', ['127.0.0.1:25', '[::1]:25'], undefined],
  ['postfix@-.service', ['0.0.0.0:25'], 'mail server'],
  ['exim4.service', [], 'mail server'],
  ['docker-proxy', ['[::]:25'], 'mail server'],
  ['rabbitmq-server.service', [], 'message broker'],
  ['mosquitto', [], 'message broker'],
  ['mosquitto_sub', [], undefined],
  ['syncthing@anna.service', [], 'sync server'],
  ['postfix', ['::1:25'], undefined],
  ['smbd.service', [], 'file server'],
  ['k3s.service', [], 'Kubernetes server'],
  ['k3s-server', [], 'Kubernetes server'],
  ['k3s-agent.service', [], undefined],
  ['rke2-server.service', [], 'Kubernetes server'],
  ['rke2-agent.service', [], undefined],
  ['vault', [], 'secret store'],
  ['bao', [], 'secret store'],
  ['vault-agent.service', [], undefined],
  ['vaultwarden', [], undefined],
  ['nginx.service', ['0.0.0.0:8025'], undefined],
] as const)
  test(`${program} on ${places.join(' and ') || 'unknown ports'} is ${server === undefined ? 'no data server' : `a ${server}`}`, () => {
    assert.equal(findDataServer([program], places), server);
  });
