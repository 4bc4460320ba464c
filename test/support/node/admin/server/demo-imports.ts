/** A bulk import that completes at once, for admin API tests. */

import type { ImportsService } from '#node/admin/features/pki/imports/imports-service.ts';
import type { JobEntry } from '#node/admin/features/pki/imports/imports-types.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

const entry = (change: Partial<JobEntry>): JobEntry => ({
  file: 'sales/petra.cer',
  what: 'certificate',
  name: 'petra@partner.example',
  outcome: 'imported',
  note: '',
  id: null,
  about: {
    fingerprint: '5d3c'.repeat(16),
    addresses: ['petra@partner.example'],
    issuer: 'CN=Partner CA',
    notBeforeMs: Date.UTC(2026, 0),
    notAfterMs: Date.UTC(2036, 0),
  },
  ...change,
});

export function demoImports(done: (name: string, by: Actor) => void): ImportsService {
  let receivedBytes = 0;
  const refused = { file: 'old/otto.p12', name: 'old/otto.p12', outcome: 'refused' } as const;
  let isLook = false;
  const { about: _, ...closed } = entry({ ...refused, note: 'The password for this file is incorrect.' });
  return {
    async upload({ offset, bytes }) {
      receivedBytes = offset + bytes.length;
      return { receivedBytes };
    },
    async start({ look }, by) {
      isLook = look;
      if (!look) done('import many', by);
    },
    state: async () => {
      const counts = { new: Number(isLook), imported: Number(!isLook), 'already-known': 0, refused: 1 };
      const entries = [entry({ outcome: isLook ? 'new' : 'imported' }), closed];
      return { state: 'done', receivedBytes, files: 2, filesBefore: Number(!isLook), counts, entries };
    },
    unfinished: async () => [{ fileName: 'partners.zip', startedAtMs: Date.now() - 3_600_000, files: 1234 }],
    report: async () => Buffer.from('file'),
  };
}
