/** In-memory internal CAs, for admin API tests. */

import type {
  AuthoritiesService,
  AuthorityRow,
  UndecidedAuthority,
  WaitingRequest,
} from '#node/admin/features/pki/authorities/authorities-service.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';

const DAY = 86_400_000;

function authority(nowMs: number, change: Partial<AuthorityRow>): AuthorityRow {
  return {
    authorityId: 'internal',
    certificate: `smime/${'a1'.repeat(32)}`,
    name: 'Example Mail CA',
    issuer: 'Example Mail CA',
    purpose: 'root',
    issues: [],
    notAfterMs: nowMs + 7000 * DAY,
    revoked: false,
    key: 'here',
    inUse: 2,
    listUrl: 'http://crl.example.org/internal.crl',
    list: { number: 12, nextUpdateMs: nowMs + 6 * DAY, lines: 0 },
    ...change,
  };
}

export function demoAuthorities(perform: (name: string, by: Actor) => void): AuthoritiesService {
  const nowMs = Date.now();
  const below = (purpose: 'people' | 'servers', name: string, number: number): AuthorityRow =>
    authority(nowMs, {
      authorityId: `${purpose}-${number}`,
      certificate: `smime/${(purpose === 'people' ? 'b' : 'c').repeat(63)}${number}`,
      name: `Example Mail CA ${name} ${number}`,
      purpose,
      issues: [purpose],
      notAfterMs: nowMs + 3600 * DAY,
      inUse: purpose === 'people' ? 412 : 2,
      listUrl: `http://crl.example.org/${purpose}-${number}.crl`,
      list: { number: 31, nextUpdateMs: nowMs + 5 * DAY, lines: 7 },
    });
  let requests: WaitingRequest[] = [];
  let undecided: UndecidedAuthority[] = [
    {
      id: `smime/${'d4'.repeat(32)}`,
      name: 'C=DE, O=Landesverwaltung Beispielhausen am Neckar, CN=Verwaltungs-PKI Ausstellende Stelle 7',
      issuer: 'C=DE, O=Landesverwaltung Beispielhausen am Neckar, CN=Verwaltungs-PKI Wurzelstelle 2',
      notBeforeMs: nowMs - 700 * DAY,
      notAfterMs: nowMs + 1100 * DAY,
      addresses: ['poststelle@verwaltung.example', 'referat-vier.grundsatzfragen@verwaltung.example'],
      mails: 31,
      firstAtMs: nowMs - 20 * DAY,
      lastAtMs: nowMs - 3_600_000,
    },
  ];
  let rows = [authority(nowMs, {}), below('people', 'Issuing', 1), below('servers', 'Servers', 1)];
  return {
    list: async () => rows,
    async createIssuing({ purpose }, by) {
      perform(`create ${purpose}`, by);
      const number = rows.filter((row) => row.purpose === purpose).length + 1;
      const name = purpose === 'people' ? 'Issuing' : 'Servers';
      rows = [
        ...rows.map((row) => ({ ...row, issues: row.issues.filter((one) => one !== purpose) })),
        { ...below(purpose, name, number), inUse: 0 },
      ];
      return [`${purpose}-${number}`];
    },
    async saveKey(_, by) {
      perform('save the key', by);
      return { fileName: 'root-key.p12', mediaType: 'application/x-pkcs12', bytes: Buffer.from('key') };
    },
    async removeKey({ password }, by) {
      if (password !== 'for the safe') throw new AdminRefusal('wrong-password', 'another password');
      perform('remove the key', by);
      rows = rows.map((row) => (row.purpose === 'root' ? { ...row, key: 'away' } : row));
    },
    async lendKey(_, by) {
      perform('lend the key', by);
      return { untilMs: nowMs + 3_600_000 };
    },
    private: async () => [
      {
        id: `smime/${'f6'.repeat(32)}`,
        name: 'CN=Partner Root',
        notAfterMs: nowMs + 900 * DAY,
        state: 'trusted',
      },
    ],
    undecided: async () => undecided,
    async decide({ id, trust }, by) {
      perform(`${trust} ${id.slice(0, 10)}`, by);
      undecided = undecided.filter((one) => one.id !== id);
    },
    async requestForPerson({ address }, by) {
      perform(`request for ${address}`, by);
      return { pem: '-----BEGIN CERTIFICATE REQUEST-----\n' };
    },
    requests: async () => requests,
    async requestAuthority(by) {
      perform('request an authority', by);
      const request = { authorityId: 'people-9', pem: '-----BEGIN CERTIFICATE REQUEST-----\n' };
      requests = [request];
      return request;
    },
    async dropRequest(_, by) {
      perform('drop a request', by);
      requests = [];
    },
    async installAuthority(_, by) {
      perform('install an authority', by);
      requests = [];
      return { authorityId: 'people-9' };
    },
  };
}
