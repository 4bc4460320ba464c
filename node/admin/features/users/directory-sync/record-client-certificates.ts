/** Records users' certificates from a directory: first the new certificates, then their holders. */

import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import {
  clientCertificatesDecider,
  clientCertificatesStream,
  HOLDERS_MAX,
} from '#domain/users/client-certificates.ts';
import { type CommandMeta, metaForStep, toNewEvent } from '#node/storage/ledger/execute.ts';
import type { ClientCertificatesPlan } from './plan-client-certificates.ts';
import { type BatchDeps, recordInBatches } from './record-in-batches.ts';

export async function recordClientCertificates(
  deps: BatchDeps,
  directory: string,
  { newCertificates, changes }: Pick<ClientCertificatesPlan, 'newCertificates' | 'changes'>,
  meta: CommandMeta,
): Promise<void> {
  const { certificates, directories } = deps.models;
  const at = meta.atMs;
  const stepMeta = (step: string): CommandMeta => metaForStep(meta, step);
  await recordInBatches(deps, newCertificates, stepMeta('certificates'), (facts, changeMeta, firstIndex) => {
    const keyKnownFor = certificates.listAddressesByKey(facts.publicKeySha256);
    const decision = certificateDecider.decide(
      { type: 'ImportCertificate', ...facts, origin: 'directory', keyKnownFor, at },
      certificates.get(facts.sha256) ?? certificateDecider.initialState,
    );
    if (decision.kind === 'refused') return []; // A concurrent change; the next sync will see it.
    const stream = certificateStream(facts.sha256);
    return decision.events.map((event, index) =>
      toNewEvent(certificateDecider, stream, event, changeMeta, firstIndex + index),
    );
  });
  const batches = Array.from({ length: Math.ceil(changes.length / HOLDERS_MAX) }, (_, index) =>
    changes.slice(index * HOLDERS_MAX, (index + 1) * HOLDERS_MAX),
  );
  await recordInBatches(deps, batches, stepMeta('holders'), (holders, changeMeta, firstIndex) => {
    const command = { type: 'RecordClientCertificates', holders, at } as const;
    const decision = clientCertificatesDecider.decide(command, null);
    if (decision.kind === 'refused' || directories.find(directory) === null) return [];
    const stream = clientCertificatesStream(directory);
    return decision.events.map((event, index) =>
      toNewEvent(clientCertificatesDecider, stream, event, changeMeta, firstIndex + index),
    );
  });
}
