/** Keeps the host certificates that the gateways send, so that they are served after a restart without a gateway. */
import { join } from 'node:path';
import { Lock } from '#domain/kernel/lock.ts';
import {
  type HostCertificates,
  hostCertificatesDigest,
  parseHostCertificates,
} from '#node/pki/tls/host-certificates.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

export interface HostStore {
  current(): HostCertificates;
  save(hosts: HostCertificates): void;
  /** Identifies the certificates that browsers get. Undefined if there are none. */
  installedDigest(): string | undefined;
  /** Call once the front end runs. `install` resolves when it serves `current()`. */
  onChange(install: () => Promise<void>): void;
}

export function openHostStore(folder: string): HostStore {
  const path = join(folder, 'hosts.json');
  let hosts = parseHostCertificates(readTextIfExists(path));
  const initialDigest = hostCertificatesDigest(hosts);
  let digestInUse: string | undefined;
  let install: (() => Promise<void>) | null = null;
  const installLock = new Lock();

  const currentDigest = (): string | undefined =>
    hosts.length === 0 ? undefined : hostCertificatesDigest(hosts);

  function installCurrent(): void {
    installLock
      .run(async () => {
        const digest = currentDigest();
        if (install === null) return;
        await install();
        digestInUse = digest;
      })
      .catch(() => {}); // It is logged, and the gateways keep showing the certificates as pending.
  }

  return {
    current: () => hosts,
    installedDigest: () => digestInUse,
    save(next) {
      if (hostCertificatesDigest(next) === hostCertificatesDigest(hosts)) return;
      writeDurable(path, JSON.stringify(next));
      hosts = next;
      installCurrent();
    },
    onChange(listener) {
      install = listener;
      if (hostCertificatesDigest(hosts) === initialDigest) digestInUse = currentDigest();
      else installCurrent();
    },
  };
}
