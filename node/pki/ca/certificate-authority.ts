/**
 * The built-in CA's interface to the rest of the gateway.
 *
 * Any method may be called on several gateways at once; the log decides which was first. Within a process, concurrent
 * enrolments of the same user are coalesced.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import type { RevocationReason } from '#domain/pki/certificates/certificate.ts';
import type { CaPurpose } from '#domain/pki/certificates/certificate-authority.ts';
import type { CaRequest } from '#domain/pki/certificates/issuing.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { type CommandMeta, isUnavailable, metaForStep } from '#node/storage/ledger/execute.ts';
import { createIssuingCa, ensureRootCa, type IssuingCaOptions } from './ca-hierarchy.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { type EnrolRequest, type EnrolResult, enrolUser } from './enrol-user.ts';
import { findIssuingCa, type OwnCa } from './own-ca.ts';
import { ensureCrls } from './publish-crl.ts';
import { type RevokeResult, revokeCertificate } from './revoke-certificate.ts';
import {
  type KeyFile,
  loadRootKeyTemporarily,
  type RootKeyResult,
  removeRootKey,
  saveRootKey,
} from './root-key.ts';
import { type InstallResult, installCa, requestCa } from './subordinate-ca.ts';
import { requestUserCertificate, type UserCsrResult } from './user-csr.ts';

export interface CertificateAuthority {
  /**
   * Creates the CAs' keys, certificates and first CRLs at first start. Later calls return the existing root, and may
   * leave a due CRL for later.
   */
  ensure(meta: CommandMeta): Promise<OwnCa>;
  /** Provisions a user of our mail domains. Returns immediately if they have keys that last another month. */
  enrol(request: EnrolRequest, meta: CommandMeta): Promise<EnrolResult>;
  /** Revokes our own or an external certificate. Our own is on a new CRL when this resolves. */
  revoke(sha256: string, reason: RevocationReason, meta: CommandMeta): Promise<RevokeResult>;
  /** Call about hourly, on any gateway. Returns true if a new CRL was issued. */
  ensureCrl(meta: CommandMeta): Promise<boolean>;
  /** Creates a new intermediate CA for user or server certificates. Returns the ids of the CAs created. */
  createIssuingCa(
    purpose: CaPurpose,
    meta: CommandMeta,
    options?: IssuingCaOptions,
  ): Promise<readonly string[]>;
  /** Creates a CSR for a user's certificate from an external CA. The certificate is imported later. */
  requestUserCertificate(
    user: { readonly address: string; readonly name: string },
    meta: CommandMeta,
  ): Promise<UserCsrResult>;
  /** Creates a CSR for an intermediate CA under an external root; `installCa` installs the result. */
  requestCa(meta: CommandMeta): Promise<CaRequest>;
  installCa(certificates: readonly X509Certificate[], meta: CommandMeta): Promise<InstallResult>;
  /** Exports the root's private key for offline storage, removes it from the gateways, or lends it back for an hour. */
  readonly rootKey: {
    save(password: string, meta: CommandMeta): Promise<RootKeyResult<Uint8Array>>;
    remove(file: KeyFile, meta: CommandMeta): Promise<RootKeyResult<null>>;
    loadTemporarily(file: KeyFile, meta: CommandMeta): Promise<RootKeyResult<number>>;
  };
}

export function createCertificateAuthority(ports: CaPorts, settings: CaSettings): CertificateAuthority {
  const inFlight = new Map<string, Promise<EnrolResult>>();

  /** A new CA stands even if its CRL cannot be signed or recorded now; `ensureCrl` is called periodically. */
  async function tryEnsureCrls(meta: CommandMeta): Promise<void> {
    await ensureCrls(ports, meta).catch((error: unknown) => {
      if (!isUnavailable(error)) throw error;
    });
  }

  async function ensure(meta: CommandMeta): Promise<OwnCa> {
    const ca = await ensureRootCa(ports, settings, meta);
    await tryEnsureCrls(meta);
    return ca;
  }

  return {
    ensure,
    enrol(request, meta) {
      const key = addressKey(request.address);
      const pending = inFlight.get(key);
      if (pending) return pending;
      const running = ensureRootCa(ports, settings, metaForStep(meta, 'authority'))
        .then(async (root) => (await findIssuingCa(ports, 'people')) ?? root)
        .then((ca) => enrolUser(ports, settings, ca, request, meta))
        .finally(() => inFlight.delete(key));
      inFlight.set(key, running);
      return running;
    },
    async revoke(sha256, reason, meta) {
      const result = await revokeCertificate(ports, sha256, reason, meta);
      if (result.kind === 'done') await ensureCrls(ports, meta);
      return result;
    },
    ensureCrl: (meta) => ensureCrls(ports, meta),
    async createIssuingCa(purpose, meta, options) {
      const created = await createIssuingCa(ports, settings, purpose, meta, options);
      await tryEnsureCrls(meta);
      return created;
    },
    requestUserCertificate: (user, meta) => requestUserCertificate(ports, settings, user, meta),
    requestCa: (meta) => requestCa(ports, settings, meta),
    async installCa(certificates, meta) {
      const installed = await installCa(ports, settings, certificates, meta);
      if (installed.kind === 'done') await tryEnsureCrls(meta);
      return installed;
    },
    rootKey: {
      save: (password, meta) => saveRootKey(ports, password, meta),
      remove: (file, meta) => removeRootKey(ports, settings, file, meta),
      loadTemporarily: (file, meta) => loadRootKeyTemporarily(ports, file, meta),
    },
  };
}
