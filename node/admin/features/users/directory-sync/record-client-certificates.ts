/** Records certificates that a directory has for our people: first those that are new, then whose they are. */
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import {
  clientCertificatesDecider,
  clientCertificatesStream,
  HOLDERS_MAX,
} from '#domain/users/client-certificates.ts';
import { type CommandMeta, draftOf } from '#node/storage/ledger/execute.ts';
import type { ClientCertificatesPlan } from './plan-client-certificates.ts';
import { type BatchDeps, recordInBatches } from './record-in-batches.ts';

export async function recordClientCertificates(
  deps: BatchDeps,
  directory: string,
  { unknown, changes }: Pick<ClientCertificatesPlan, 'unknown' | 'changes'>,
  meta: CommandMeta,
): Promise<void> {
  const { certificates, directories } = deps.models;
  const at = meta.atMs;
  const metaFor = (what: string): CommandMeta => ({ ...meta, requestId: `${meta.requestId}|${what}` });
  await recordInBatches(deps, unknown, metaFor('certificates'), (facts, own, first) => {
    const keyKnownFor = certificates.addressesOfKey(facts.publicKeySha256);
    const decision = certificateDecider.decide(
      { type: 'ImportCertificate', ...facts, origin: 'directory', keyKnownFor, at },
      certificates.get(facts.sha256) ?? certificateDecider.zero,
    );
    if (decision.kind === 'refused') return []; // Somebody was quicker: the next reading sees it.
    const stream = certificateStream(facts.sha256);
    return decision.events.map((event, n) => draftOf(certificateDecider, stream, event, own, first + n));
  });
  const some = Array.from({ length: Math.ceil(changes.length / HOLDERS_MAX) }, (_, n) =>
    changes.slice(n * HOLDERS_MAX, (n + 1) * HOLDERS_MAX),
  );
  await recordInBatches(deps, some, metaFor('holders'), (holders, own, first) => {
    const decision = clientCertificatesDecider.decide(
      { type: 'RecordClientCertificates', holders, at },
      null,
    );
    if (decision.kind === 'refused' || directories.named(directory) === null) return [];
    const stream = clientCertificatesStream(directory);
    return decision.events.map((event, n) =>
      draftOf(clientCertificatesDecider, stream, event, own, first + n),
    );
  });
}
