/**
 * Uses an etcd run by the operator. The usual keys live under the operator's prefix, in one directory per generation.
 * We manage no members, users or disk space there, and need only reads, writes and leases under the prefix.
 *
 *   <prefix>gen<g>/meta …   any other key under the prefix is foreign: it is left untouched and the prefix is refused
 */
import { EtcdRefusal } from '#consensus/etcd/call-failure.ts';
import type { ClientCredentials } from '#consensus/etcd/endpoint.ts';
import { EtcdQuorum } from '#consensus/etcd/etcd-quorum.ts';
import { type KeyValueQuorum, QuorumError } from '#consensus/key-value-quorum.ts';
import { decodeMeta, META } from '#consensus/replicated/quorum-keys.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { describeExternalEtcd, type ExternalSettings } from './external-settings.ts';

const TIMEOUT_MS = 10_000; // Allows for an election.
const EXAMPLE_KEYS_MAX = 3; // Enough to show who owns them.
const SCANNED_KEYS_MAX = 1000; // An interrupted init leaves only three keys.
const FIRST_GENERATION_PREFIX = 'gen1/';
/** The whole prefix. No text key sorts after the last code point. */
const ALL_KEYS = { key: '', end: '\u{10ffff}' };
/** A revision that no key can have. */
const IMPOSSIBLE_REVISION = (1n << 62n) - 1n;
const CALL_OPTIONS = { timeoutMs: TIMEOUT_MS };

/** Throws ClusterError unless this gateway's settings name an external etcd. */
export function requireExternalSettings({ cluster }: Settings): ExternalSettings {
  if (cluster.external) return cluster.external;
  throw new ClusterError(
    'refused',
    'The database of this cluster is an external etcd, and sealgate.yaml names none: set cluster.external as on the ' +
      'other gateways (endpoints, ca, clientCertificate, key, prefix).',
  );
}

/** Access to the keys of one generation. Throws ClusterError if a file cannot be read. */
export function createExternalQuorum(settings: ExternalSettings, generation: number): EtcdQuorum {
  return createClient(settings, `${settings.prefix}gen${generation}/`);
}

function createClient(settings: ExternalSettings, prefix: string): EtcdQuorum {
  return new EtcdQuorum({ endpoints: settings.endpoints, credentials: loadCredentials(settings), prefix });
}

function loadCredentials({ ca, clientCertificate, key }: ExternalSettings): ClientCredentials {
  return {
    ca: readCredentialFile('ca', ca),
    certificate: readCredentialFile('clientCertificate', clientCertificate),
    key: readCredentialFile('key', key),
  };
}

function readCredentialFile(name: string, path: string): string {
  try {
    return readPemFile(path);
  } catch (error) {
    throw new ClusterError('refused', `cluster.external.${name}: ${(error as Error).message}`);
  }
}

/**
 * Checks before forming a cluster that etcd is reachable, that this gateway can read and write under the prefix, and
 * that it holds nothing but leftovers of this gateway's earlier attempt. Changes nothing. Rejects with ClusterError.
 */
export async function checkBeforeInit(settings: ExternalSettings, clusterId: string): Promise<void> {
  await withChecks(settings, async (client) => {
    const { values } = await client.range(
      { ...ALL_KEYS, limit: SCANNED_KEYS_MAX, keysOnly: true },
      CALL_OPTIONS,
    );
    const foreign = values.map(({ key }) => key).filter((key) => !key.startsWith(FIRST_GENERATION_PREFIX));
    if (foreign.length > 0) throw foreignKeysError(settings, foreign);
    const owner = await readClusterId(client, FIRST_GENERATION_PREFIX);
    if (owner !== clusterId && values.length > 0) {
      throw owner ? otherClusterError(settings, owner) : foreignKeysError(settings, [values[0]!.key]);
    }
  });
}

/** Checks before joining that the prefix holds data and that this gateway can write there. Changes nothing. */
export async function checkBeforeJoin(settings: ExternalSettings): Promise<void> {
  await withChecks(settings, async (client) => {
    if ((await client.range({ ...ALL_KEYS, limit: 1, keysOnly: true }, CALL_OPTIONS)).values.length > 0)
      return;
    throw refusalError(
      settings,
      'no cluster data found. Do the endpoints and prefix match those of the other gateways?',
    );
  });
}

/** Whether these settings lead to the log of the given cluster and generation. */
export async function etcdContainsCluster(
  settings: ExternalSettings,
  { clusterId, generation }: { readonly clusterId: string; readonly generation: number },
): Promise<boolean> {
  return withChecks(
    settings,
    async (client) => (await readClusterId(client, `gen${generation}/`)) === clusterId,
  );
}

async function withChecks<T>(
  settings: ExternalSettings,
  check: (client: KeyValueQuorum) => Promise<T>,
): Promise<T> {
  const client = createClient(settings, settings.prefix);
  try {
    const result = await check(client);
    await checkWriteAccess(client);
    return result;
  } catch (error) {
    if (error instanceof QuorumError || error instanceof EtcdRefusal)
      throw unusableEtcdError(settings, error);
    throw error;
  } finally {
    client.close();
  }
}

/** etcd checks permissions before the comparison, which always fails, so nothing is written. */
async function checkWriteAccess(client: KeyValueQuorum): Promise<void> {
  const key = FIRST_GENERATION_PREFIX + META;
  const success = [{ type: 'put' as const, key, value: new Uint8Array() }];
  await client.txn({ compare: [{ key, modRevision: IMPOSSIBLE_REVISION }], success }, CALL_OPTIONS);
}

async function readClusterId(client: KeyValueQuorum, folder: string): Promise<string | null> {
  const [meta] = (await client.range({ key: folder + META }, CALL_OPTIONS)).values;
  return (meta && decodeMeta(meta.value)?.clusterId) ?? null;
}

function refusalError(settings: ExternalSettings, reason: string): ClusterError {
  return new ClusterError('refused', `${describeExternalEtcd(settings)}: ${reason}`);
}

function foreignKeysError(settings: ExternalSettings, keys: readonly string[]): ClusterError {
  const examples = keys.slice(0, EXAMPLE_KEYS_MAX).map((key) => JSON.stringify(settings.prefix + key));
  return refusalError(
    settings,
    `this prefix contains foreign keys (${examples.join(', ')}). They were left as they are. Give the cluster ` +
      'a prefix of its own (cluster.external.prefix).',
  );
}

function otherClusterError(settings: ExternalSettings, clusterId: string): ClusterError {
  return refusalError(
    settings,
    `the log of another cluster (${clusterId}) is stored under this prefix. It was left as it is. Join that cluster, or ` +
      'give this one a prefix of its own (cluster.external.prefix).',
  );
}

function unusableEtcdError(settings: ExternalSettings, error: QuorumError | EtcdRefusal): ClusterError {
  if (error instanceof QuorumError && error.code === 'denied') {
    return refusalError(
      settings,
      `the user of cluster.external.clientCertificate may not read and write there (${error.message}). Grant it a role ` +
        `with read-write on this prefix, and nothing else: etcdctl role grant-permission ROLE --prefix=true readwrite ${settings.prefix}`,
    );
  }
  return new ClusterError(
    'engine-failed',
    `${describeExternalEtcd(settings)} cannot be used: ${error.message}. Check the network, that etcd, and the files named in cluster.external.`,
  );
}
