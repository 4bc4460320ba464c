/**
 * Keeps signers' certificates from untrusted CAs inactive, and imports each as soon as it chains to a trusted CA.
 *
 * Activation contacts no CA. Revocation is checked for each message, as for any other certificate.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { SignerAnnouncement } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import {
  type InactiveCertificate,
  InactiveCertificates,
  isObsolete,
} from '#node/pki/validation/inactive-certificates.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { CopiedCertificates } from './copied-certificates.ts';
import { type ImportPathPorts, importPath } from './import-path.ts';
import { importReason } from './import-reason.ts';
import { type CapabilityLearner, toStoredCapabilities } from './learn-capabilities.ts';

const POLL_MS = 1000;
const CHECKS_PER_TICK = 20; // Each verifies a few signatures on the main thread.

interface ActivationPorts extends ImportPathPorts, Pick<MailContext, 'log'> {
  readonly layout: Pick<MailContext['layout'], 'inactiveCertificates' | 'historyCopies'>;
  readonly validator: Pick<CertificateValidator, 'revision' | 'findKnownPath'>;
  readonly learnCapabilities: CapabilityLearner;
}

export interface CertificateActivation {
  /** `chain` starts with the certificate to encrypt to. */
  keepInactive(announcement: SignerAnnouncement, chain: readonly X509Certificate[]): void;
  /** Activates these recipients' certificates now, so that a message does not overtake the job. */
  activateFor(addresses: readonly string[]): Promise<void>;
  readonly job: Job;
  stop(): void;
}

export function createCertificateActivation(ports: ActivationPorts): CertificateActivation {
  const activator = new CertificateActivator(ports);
  return {
    keepInactive: (announcement, chain) => activator.keepInactive(announcement, chain),
    activateFor: (addresses) => activator.activateFor(addresses),
    job: { name: 'activate certificates', intervalMs: POLL_MS, run: (signal) => activator.run(signal) },
    stop: () => activator.save(),
  };
}

class CertificateActivator {
  readonly #ports: ActivationPorts;
  readonly #inactive: InactiveCertificates;
  readonly #copied: CopiedCertificates;
  /** The last check of each entry, and the state of the CAs that it was made for. */
  readonly #checks = new WeakMap<InactiveCertificate, { revision: string; done: Promise<void> }>();
  #savedAtMs = 0;

  constructor(ports: ActivationPorts) {
    this.#ports = ports;
    this.#inactive = new InactiveCertificates(ports.layout);
    this.#copied = new CopiedCertificates(ports.layout);
  }

  #isUnusable(entry: InactiveCertificate): boolean {
    return isObsolete(entry, this.#ports.models.erasures, this.#ports.nowMs());
  }

  /** Whether the sender has since moved to another certificate, so that this one would only cause a conflict. */
  #isSuperseded({ address, sha256, lastAtMs }: InactiveCertificate): boolean {
    return this.#ports.models.certificates
      .listByAddress(address)
      .some(
        ({ facts, status, trust, trustSince }) =>
          facts.sha256 !== sha256 &&
          status === 'known' &&
          trust !== 'distrusted' &&
          trustSince > lastAtMs &&
          facts.usages.includes('encrypt') &&
          facts.notAfter > this.#ports.nowMs(),
      );
  }

  async #activate(entry: InactiveCertificate): Promise<void> {
    const { address, announced } = entry;
    const issuers = entry.issuers.map(fromBase64Url);
    const path = this.#ports.validator.findKnownPath(fromBase64Url(entry.certificate), issuers, 'encrypt');
    if (path === null) return;
    if (this.#isUnusable(entry) || this.#isSuperseded(entry)) return this.#inactive.remove(entry);
    if (!(await importPath(this.#ports, path, `${entry.reason}; its CA is now trusted`)))
      throw Object.assign(new Error('the event log is not writable'), { code: 'unavailable' });
    const [signer] =
      (announced && this.#ports.validator.findKnownPath(fromBase64Url(announced.signer), issuers, 'sign')) ??
      [];
    if (announced && signer) {
      const { capabilities, signedAtMs } = announced;
      await this.#ports.learnCapabilities({ address, capabilities, certificate: signer.sha256, signedAtMs });
    }
    this.#inactive.remove(entry);
    this.#ports.log.info({ address }, 'activated the certificate of an external user');
  }

  #isChecked(entry: InactiveCertificate, revision: string): boolean {
    return this.#checks.get(entry)?.revision === revision;
  }

  #check(entry: InactiveCertificate): Promise<void> {
    const { revision } = this.#ports.validator;
    if (!this.#isChecked(entry, revision)) {
      const done = this.#activate(entry).catch((error: Error) => {
        this.#checks.delete(entry);
        throw error;
      });
      this.#checks.set(entry, { revision, done });
    }
    return this.#checks.get(entry)!.done;
  }

  async run(signal: AbortSignal): Promise<void> {
    const entries = this.#inactive.all();
    for (const entry of entries.filter((candidate) => this.#isUnusable(candidate)))
      this.#inactive.remove(entry);
    // Wait one millisecond per entry between writes: five seconds when the file is full.
    if (Math.abs(this.#ports.nowMs() - this.#savedAtMs) >= entries.length) {
      this.#savedAtMs = this.#ports.nowMs();
      this.save();
    }
    const { revision } = this.#ports.validator;
    this.#copied.refresh();
    const unchecked = [...entries, ...this.#copied.all()].filter(
      (entry) => !this.#isChecked(entry, revision),
    );
    for (const [index, entry] of unchecked.entries()) {
      if (signal.aborted) return;
      if (index % CHECKS_PER_TICK === 0) await nextTurn();
      await this.#check(entry);
    }
  }

  save(): void {
    try {
      this.#inactive.save();
    } catch (error) {
      this.#ports.log.warn({ error: (error as Error).message }, 'cannot save the inactive certificates');
    }
  }

  keepInactive(announcement: SignerAnnouncement, chain: readonly X509Certificate[]): void {
    const entry = toInactiveCertificate(announcement, chain, this.#ports.nowMs());
    if (entry && !this.#inactive.add(entry))
      this.#ports.log.warn({ address: entry.address }, 'no room for a certificate from an untrusted CA');
  }

  async activateFor(addresses: readonly string[]): Promise<void> {
    for (const name of addresses.flatMap((address) =>
      this.#ports.models.keyAssignments.listAddressVariants(address),
    ))
      for (const entry of [...this.#inactive.findByAddress(name), ...this.#copied.findByAddress(name)])
        await this.#check(entry);
  }
}

/** Returns null for a self-signed certificate, which has no CA to wait for. */
function toInactiveCertificate(
  { address, capabilities, untrustedSigner, signedAtMs, messageRef }: SignerAnnouncement,
  [leaf, ...issuers]: readonly X509Certificate[],
  nowMs: number,
): InactiveCertificate | null {
  if (!leaf || !untrustedSigner || (leaf.isSelfIssued && issuers.length === 0)) return null;
  const signer = readCertificateCached(untrustedSigner);
  // Anyone can sign with a forged certificate and name the real one for replies.
  const isSameIssuer =
    signer.sha256 === leaf.sha256 || (issuers[0] !== undefined && signer.isSignedBy(issuers[0]));
  return {
    address,
    sha256: leaf.sha256,
    certificate: toBase64Url(leaf.der),
    issuers: issuers.map(({ der }) => toBase64Url(der)),
    notBeforeMs: leaf.notBeforeMs,
    notAfterMs: leaf.notAfterMs,
    announced:
      capabilities && isSameIssuer
        ? {
            signer: toBase64Url(signer.der),
            signedAtMs: Math.min(signedAtMs ?? nowMs, nowMs),
            capabilities: toStoredCapabilities(capabilities),
          }
        : null,
    reason: importReason(messageRef, 'with the signed message'),
    lastAtMs: nowMs,
  };
}
