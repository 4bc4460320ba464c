/**
 * Records that a secret was shown or data was taken out.
 *
 * A secret is not shown unless that is in the log. An export is given all the same while the log takes no changes, since that is
 * when an auditor needs it: its record waits in a file, and is appended with its own time when the log takes it.
 */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Disclosure, disclosureDecider, disclosureStream } from '#domain/audit/disclosure.ts';
import type { Layout } from '#node/config/layout.ts';
import { writeDurable } from '#node/files/write-durable.ts';
import { appendSurely, type CommandMeta, draftOf, errorCode } from '#node/ledger/execute.ts';
import type { LedgerPort } from '#node/ledger/port.ts';

const WAITING = /^unrecorded-[0-9a-f-]+\.json$/;

export interface DisclosurePorts {
  readonly ledger: Pick<LedgerPort, 'append' | 'status'>;
  readonly layout: Pick<Layout, 'web'>;
}

interface Told {
  readonly disclosure: Disclosure;
  readonly meta: CommandMeta;
}

/** The same request is recorded once. */
function append({ ledger }: DisclosurePorts, { disclosure, meta }: Told): Promise<void> {
  const draft = draftOf(disclosureDecider, disclosureStream(disclosure.what), disclosure, meta, 0);
  return appendSurely(ledger, [draft], 'any');
}

/** `meta.requestId`: a UUID. Rejects with the log's errors for a secret, with the disk's for an export. */
export async function recordDisclosure(
  ports: DisclosurePorts,
  said: Omit<Disclosure, 'at'>,
  meta: CommandMeta,
): Promise<void> {
  const told = { disclosure: { ...said, at: meta.atMs }, meta };
  if (said.type === 'SecretShown') return append(ports, told);
  try {
    if ((await ports.ledger.status()).writable) return await append(ports, told);
  } catch (error) {
    if (errorCode(error) === null) throw error;
  }
  // Readable for `web`, also when root has given the command; the folder keeps others out.
  writeDurable(join(ports.layout.web, `unrecorded-${meta.requestId}.json`), JSON.stringify(told), 0o644);
}

/** Appends the records that wait, if the log takes changes now. */
export async function recordWaitingDisclosures(ports: DisclosurePorts): Promise<void> {
  const { web } = ports.layout;
  const names = existsSync(web) ? readdirSync(web).filter((name) => WAITING.test(name)) : [];
  if (names.length === 0 || !(await ports.ledger.status()).writable) return;
  for (const name of names) {
    await append(ports, JSON.parse(readFileSync(join(web, name), 'utf8')) as Told);
    rmSync(join(web, name));
  }
}
