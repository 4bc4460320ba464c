/**
 * etcd is a Go program, which libfaketime does not reach: it checks certificates against the real date. So the unpacked copy of
 * a cluster gets its etcd certificates reissued for a hundred years, with the same keys, names and extensions.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ClassicLevel } from 'classic-level';
import { vaultKey } from '#consensus/level-keys.ts';
import { decodeSideEntry } from '#consensus/side-entry.ts';
import { issuingCaName } from '#node/cluster/membership/authorities/issue-certificates.ts';
import {
  caCertificateFile,
  certificateFile,
  keyFile,
} from '#node/cluster/membership/authorities/node-certificates.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { clusterKeyName } from '#node/pki/keys/process/cluster-key.ts';
import { openClusterKeys } from '#node/pki/keys/process/cluster-key-box.ts';
import { loadNodeKey } from '#node/pki/keys/process/node-key.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';

const DAYS = '36500';
const SAME_EXTENSIONS = ['-copy_extensions', 'copy'];
const AUTHORITIES = ['client', 'peer'] as const;
const CERTIFICATES = ['etcd-server', 'etcd-peer', 'etcd-client', 'etcd-root'] as const;

const x509 = (words: readonly string[], input = ''): string =>
  execFileSync('openssl', ['x509', ...words], { input, encoding: 'utf8', stdio: 'pipe' });

/** `configs`: the settings files of the gateways, which are not running yet. */
export async function extendEtcdCertificates(configs: readonly string[], scratch: string): Promise<void> {
  const layouts = configs.map((config) => dataLayout(join(config, '../data')));
  await writeAuthorityKeys(layouts[0]!, scratch);
  const keyPath = (name: string): string => join(scratch, `${name}.key`);
  const caPath = (name: string): string => join(scratch, `${name}.crt`);
  for (const name of AUTHORITIES) {
    const file = caCertificateFile(layouts[0]!.cluster, name);
    x509(['-in', file, '-key', keyPath(name), '-days', DAYS, '-out', caPath(name)]);
  }
  for (const { cluster } of layouts)
    for (const name of CERTIFICATES) {
      const file = certificateFile(cluster, name);
      const issuer = issuingCaName(name);
      if (!existsSync(file)) continue; // Only voters have all of them.
      const request = x509(['-x509toreq', '-in', file, '-key', keyFile(cluster, name), ...SAME_EXTENSIONS]);
      const signer = ['-CA', caCertificateFile(cluster, issuer), '-CAkey', keyPath(issuer)];
      x509(['-req', ...signer, ...SAME_EXTENSIONS, '-days', DAYS, '-out', file], request);
    }
  // A gateway rewrites its CA files from the log, so etcd is pointed at the reissued ones. The last option counts.
  const wrapper = join(scratch, 'etcd.sh');
  const trust = `--trusted-ca-file '${caPath('client')}' --peer-trusted-ca-file '${caPath('peer')}'`;
  const script = `#!/bin/sh\nPATH='${process.env.PATH}'\nexec etcd "$@" ${trust}\n`;
  writeFileSync(wrapper, script, { mode: 0o700 });
  for (const config of configs) {
    const settings = readFileSync(config, 'utf8');
    assert.match(settings, /etcd: \{/);
    writeFileSync(config, settings.replace('etcd: {', `etcd: {binary: '${wrapper}', `));
  }
}

/** Reads them from a copy of the vault, so that the gateway is the first to open the released database. */
async function writeAuthorityKeys(layout: Layout, scratch: string): Promise<void> {
  const copy = join(scratch, 'vault');
  cpSync(join(layout.ledger, 'log'), copy, { recursive: true });
  const db = new ClassicLevel<Buffer, Buffer>(copy, { keyEncoding: 'buffer', valueEncoding: 'buffer' });
  const get = async (name: string): Promise<Buffer> => {
    const stored = await db.get(vaultKey(name));
    assert.ok(stored, `${name} is not in the vault`);
    return decodeSideEntry(vaultKey(name), stored);
  };
  try {
    const { node } = readClusterFile(layout)!;
    const [clusterKey] = openClusterKeys(
      node,
      loadNodeKey(layout.keys),
      null,
      await get(clusterKeyName(node)),
    );
    for (const authority of AUTHORITIES) {
      const name = `node-ca/${authority}-1`;
      const key = await clusterKey?.unwrap(name, await get(name));
      assert.ok(key, `the cluster key does not unwrap ${name}`);
      writeFileSync(join(scratch, `${authority}.key`), key);
    }
  } finally {
    await db.close();
  }
}
