intent: When proxroll is killed while a certificate is put in place, the pair must be whole afterwards and be shown
world: three-nodes
due: []
guests:
  '201': { kind: lxc, name: ca, on: pve2, inside: { authority: {} } }
  '202':
    kind: lxc
    name: npm
    on: pve1
    inside:
      services: [docker.service]
      manager:
        certificates:
          home: { names: [npm.home.arpa, '*.home.arpa'], left: 480h }
          public: { names: [www.example.org], provider: letsencrypt }
        hosts: { npm.home.arpa: home, photos.home.arpa: home, www.example.org: public }
  '203':
    kind: lxc
    name: web
    on: pve3
    inside:
      services: [nginx.service]
      tls: { certificate: /etc/nginx/web.crt, key: /etc/nginx/web.key, names: [web.home.arpa], left: 9000h }
  '204':
    kind: lxc
    name: mail
    on: pve3
    inside:
      services: [haproxy.service]
      tls: { certificate: /etc/haproxy/certs/mail.pem, key: /etc/haproxy/certs/mail.pem, names: [mail.home.arpa], left: 24h }
config:
  certificates:
    proxy: { names: [npm.home.arpa, '*.home.arpa'], ca: 201, npm: { vmid: 202, login: { user: proxroll@home.arpa, password: { env: NPM } } } }
    web: { names: [web.home.arpa], ca: 201, files: { on: 203, certificate: /etc/nginx/web.crt, key: /etc/nginx/web.key, reload: [systemctl, reload, nginx] } }
    mail: { names: [mail.home.arpa], ca: 201, files: { on: 204, certificate: /etc/haproxy/certs/mail.pem, key: /etc/haproxy/certs/mail.pem, reload: [systemctl, reload, haproxy] } }
do:
  - { when: certificates/certificate mail/deploy started, kill: agent, restart-after: 5s }
expect:
  run: finished
