/** A `keys` process in its own folder, on an in-memory ledger. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import type { NewEvent, StoredEvent } from '#consensus/event-log.ts';
import { canonicalJson, toBase64Url } from '#domain/kernel/canonical-json.ts';
import { type SealedSecret, toRecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import { createKeysClient, type KeysClient } from '#node/pki/keys/client.ts';
import type { GeneratedHsmKey, SecretEventRef } from '#node/pki/keys/port.ts';
import type { HsmKeysDeps } from '#node/pki/keys/process/hsm-keys.ts';
import { type KeysLedger, type KeysToken, runKeys } from '#node/pki/keys/process/run-keys.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export interface MemoryLedger extends KeysLedger {
  readonly values: Map<string, Uint8Array>;
  readonly events: Map<string, StoredEvent[]>;
  readonly append: LedgerPort['append'];
}

const UNSIGNED = {
  position: 1n,
  generation: 1,
  node: 'gateway-1',
  prev: new Uint8Array(32),
  hash: new Uint8Array(32),
  signature: new Uint8Array(64),
};

/** `events`: shared with other gateways of one cluster. */
export function memoryLedger(node = 'gateway-1', events: MemoryLedger['events'] = new Map()): MemoryLedger {
  const values = new Map<string, Uint8Array>();
  return {
    values,
    events,
    identity: async () => ({ node, publicKey: new Uint8Array(32), clusterId: 'test' }),
    readStream: async (stream) => events.get(stream) ?? [],
    async append(drafts, expect) {
      const [{ stream }] = drafts as [NewEvent];
      const stored = events.get(stream) ?? [];
      if (expect !== 'any' && 'version' in expect && expect.version !== stored.length)
        throw Object.assign(new Error('another version'), { code: 'version-conflict' });
      const added = drafts.map((draft, index) => ({
        ...draft,
        ...UNSIGNED,
        version: stored.length + index + 1,
      }));
      events.set(stream, [...stored, ...added]);
      return { first: 1n, last: 1n, repeated: false };
    },
    vault: {
      get: async (name) => values.get(name) ?? null,
      async put(name, value, options) {
        const existing = values.get(name);
        if (options?.onlyIfAbsent && existing) return existing;
        values.set(name, Uint8Array.from(value));
        return value;
      },
      async replace(name, from, to) {
        const existing = values.get(name);
        if (!existing || Buffer.compare(existing, from) !== 0) return false;
        values.set(name, Uint8Array.from(to));
        return true;
      },
      async delete(name) {
        values.delete(name);
      },
      names: async (prefix) => [...values.keys()].filter((name) => name.startsWith(prefix)),
    },
  };
}

/** Records the first event of a key's stream, as the domain does. */
export const recordKey = (ledger: MemoryLedger, eventRef: SecretEventRef, secret: SealedSecret): void =>
  recordFirst(ledger, eventRef, { secret: toRecordedSecret(secret) });

export const recordResidentKey = (
  ledger: MemoryLedger,
  eventRef: SecretEventRef,
  key: GeneratedHsmKey,
): void =>
  recordFirst(ledger, eventRef, {
    publicKey: toBase64Url(key.publicKey),
    resident: { [key.gateway]: key.uri },
  });

function recordFirst(ledger: MemoryLedger, eventRef: SecretEventRef, facts: object): void {
  const keyId = eventRef.stream.slice('key/'.length);
  const event: StoredEvent = {
    id: keyId,
    stream: eventRef.stream,
    kind: eventRef.kind,
    schema: 1,
    atMs: 0,
    actor: 'system',
    reason: '',
    payload: canonicalJson({ type: eventRef.kind, keyId, ...facts }),
    ...UNSIGNED,
    version: eventRef.version,
  };
  ledger.events.set(eventRef.stream, [event]);
}

export const keyEventRef = (keyId: string): SecretEventRef => ({
  stream: `key/${keyId}`,
  version: 1,
  kind: 'KeyGenerated',
});

export interface RunningKeys {
  readonly keys: KeysClient;
  readonly layout: Layout;
  readonly logged: string[];
  /** `token` replaces the current one. `between` runs while the process is down. */
  restart(token?: KeysToken | null, between?: () => void | Promise<void>): Promise<void>;
  /** Joins a cluster, as far as the process can tell. */
  joinCluster(): void;
  stop(): Promise<void>;
}

export async function runningKeys(
  ledger: KeysLedger = memoryLedger(),
  hsm: HsmKeysDeps['hsm'] = null,
  withToken: KeysToken | null = null,
  prepare: (layout: Layout) => Promise<void> = async () => {},
): Promise<RunningKeys> {
  let token = withToken;
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-keys-')));
  const logged: string[] = [];
  const log = pino({ level: 'trace' }, { write: (line: string) => void logged.push(line) });
  await prepare(layout);
  let running = await runKeys(layout, ledger, log, undefined, hsm, token).catch((error: Error) => {
    rmSync(layout.root, { recursive: true });
    throw error;
  });
  const keys = createKeysClient(layout);
  return {
    keys,
    layout,
    logged,
    joinCluster() {
      mkdirSync(layout.cluster, { recursive: true });
      writeFileSync(layout.clusterFile, '{}');
    },
    async restart(another = token, between: () => void | Promise<void> = () => {}) {
      token = another;
      await running.stop();
      await between();
      running = await runKeys(layout, ledger, log, undefined, hsm, token);
    },
    async stop() {
      keys.close();
      await running.stop();
      rmSync(layout.root, { recursive: true });
    },
  };
}
