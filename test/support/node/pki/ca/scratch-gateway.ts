/** The real log and the real `keys` process in a scratch folder, for the CA tests. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import type { StoredEvent } from '#consensus/event-log.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import type { CaPorts, CaSettings } from '#node/pki/ca/ca-ports.ts';
import { createKeysClient, type KeysClient } from '#node/pki/keys/client.ts';
import type { HsmKeysDeps } from '#node/pki/keys/process/hsm-keys.ts';
import { runKeys } from '#node/pki/keys/process/run-keys.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { collect, openLog } from '#test/support/consensus/scratch-log.ts';

export const AT = Date.UTC(2030, 0, 15);

export const SETTINGS: CaSettings = {
  commonName: 'Example Mail CA',
  organization: 'Example Ltd',
  country: 'NL',
  crlUrl: 'http://gateway.example.org/ca.crl',
  // Small keys, because key generation is not under test.
  rootKey: { type: 'ec', curve: 'P-384' },
  issuingKey: { type: 'ec', curve: 'P-256' },
  serversKey: { type: 'ec', curve: 'P-256' },
  userKey: { type: 'rsa', bits: 2048 },
};

let requests = 0;

export function meta(change: Partial<CommandMeta> = {}): CommandMeta {
  requests += 1;
  return { requestId: `request-${requests}`, actor: 'operator/ada', reason: 'test', atMs: AT, ...change };
}

export interface ScratchGateway {
  readonly layout: Layout;
  readonly ports: CaPorts & { readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>; keys: KeysClient };
  events(): Promise<StoredEvent[]>;
  kinds(): Promise<string[]>;
  removeDomain(domain: string): Promise<void>;
  stop(): Promise<void>;
}

export async function scratchGateway(hsm: HsmKeysDeps['hsm'] = null): Promise<ScratchGateway> {
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-ca-')));
  const log = await openLog(join(layout.root, 'log'));
  const ledger = {
    readStream: (stream: string) => collect(log.readStream(stream)),
    append: (...[batch, expect]: Parameters<LedgerPort['append']>) => log.append(batch, { expect }),
    identity: async () => ({ node: 'gateway-1', publicKey: new Uint8Array(32), clusterId: 'test' }),
    vault: log.vault,
  };
  const running = await runKeys(layout, ledger, pino({ level: 'silent' }), undefined, hsm);
  const keys = createKeysClient(layout);
  const settings = { enrolAtFirstNeed: true, certificatesPerPerson: 'two', language: 'en' } as const;
  for (const [domain, certificatesPerPerson] of [
    ['example.org', 'two'],
    ['one.example.org', 'one'],
  ] as const) {
    const added = {
      type: 'AddMailDomain',
      domain,
      settings: { ...settings, certificatesPerPerson },
      at: AT,
    } as const;
    await execute(ledger, mailDomainDecider, mailDomainStream(domain), added, meta());
  }
  return {
    layout,
    ports: { ledger, keys },
    events: () => collect(log.read(1n)),
    kinds: async () => (await collect(log.read(1n))).map((event) => event.kind),
    async removeDomain(domain) {
      const removed = { type: 'RemoveMailDomain', at: AT } as const;
      await execute(ledger, mailDomainDecider, mailDomainStream(domain), removed, meta());
    },
    async stop() {
      keys.close();
      await running.stop();
      await log.close();
      rmSync(layout.root, { recursive: true });
    },
  };
}
