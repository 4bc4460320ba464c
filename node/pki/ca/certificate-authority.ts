/**
 * The own certification authority as the rest of the gateway uses it.
 *
 * Every method may be called on every gateway at the same time: the log decides who was first. Within a process the
 * same person is enrolled once, however many mails wait for it.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import type { AuthorityPurpose } from '#domain/pki/certificates/authority.ts';
import type { RevocationReason } from '#domain/pki/certificates/certificate.ts';
import type { AuthorityRequest } from '#domain/pki/certificates/issuing.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import type { CommandMeta } from '#node/storage/ledger/execute.ts';
import { isLogReadOnly, stepOf } from '#node/storage/ledger/execute.ts';
import { createIssuing, ensureAuthority } from './ca-hierarchy.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { type EnrolRequest, type EnrolResult, enrolPerson } from './enrol-person.ts';
import { issuerFor, type OwnAuthority } from './own-authority.ts';
import { type PersonRequestResult, requestForPerson } from './person-csr.ts';
import { ensureCrls } from './publish-crl.ts';
import { type RevokeResult, revokeCertificate } from './revoke-certificate.ts';
import { type KeyFile, lendRootKey, type RootKeyResult, removeRootKey, saveRootKey } from './root-key.ts';
import { type InstallResult, installAuthority, requestAuthority } from './subordinate-ca.ts';

export interface CertificateAuthority {
  /** At the first start: the authorities' keys and certificates, and their first CRLs. Afterwards finds them; a due CRL may wait. */
  ensure(meta: CommandMeta): Promise<OwnAuthority>;
  /** Equips a person of our mail domains; at once, when they are equipped and nothing ends within a month. */
  enrol(request: EnrolRequest, meta: CommandMeta): Promise<EnrolResult>;
  /** Ours or a partner's; ours is on a new CRL when this resolves. */
  revoke(sha256: string, reason: RevocationReason, meta: CommandMeta): Promise<RevokeResult>;
  /** To be called every hour or so, on any gateway. True when a new CRL was issued. */
  ensureCrl(meta: CommandMeta): Promise<boolean>;
  /** A new authority below the root, for people's certificates or the gateway's servers. Gives the ids of what was made. */
  createIssuing(purpose: AuthorityPurpose, meta: CommandMeta): Promise<readonly string[]>;
  /** A request for a person's certificate by somebody else's authority; the answer is imported. */
  requestForPerson(
    person: { readonly address: string; readonly name: string },
    meta: CommandMeta,
  ): Promise<PersonRequestResult>;
  /** A request for an authority below somebody else's root, and its answer. */
  requestAuthority(meta: CommandMeta): Promise<AuthorityRequest>;
  installAuthority(certificates: readonly X509Certificate[], meta: CommandMeta): Promise<InstallResult>;
  /** The root's private key as a file for a safe, its end here, and its return for an hour. */
  readonly rootKey: {
    save(password: string, meta: CommandMeta): Promise<RootKeyResult<Uint8Array>>;
    remove(file: KeyFile, meta: CommandMeta): Promise<RootKeyResult<null>>;
    lend(file: KeyFile, meta: CommandMeta): Promise<RootKeyResult<number>>;
  };
}

export function certificateAuthority(ports: CaPorts, settings: CaSettings): CertificateAuthority {
  const inFlight = new Map<string, Promise<EnrolResult>>();

  async function ensure(meta: CommandMeta): Promise<OwnAuthority> {
    const authority = await ensureAuthority(ports, settings, meta);
    // A gateway starts although a CRL is due that cannot be recorded now: `ensureCrl` is called again and again.
    await ensureCrls(ports, meta).catch((error: unknown) => {
      if (!isLogReadOnly(error)) throw error;
    });
    return authority;
  }

  return {
    ensure,
    enrol(request, meta) {
      const key = addressKey(request.address);
      const same = inFlight.get(key);
      if (same) return same;
      const running = ensureAuthority(ports, settings, stepOf(meta, 'authority'))
        .then(async (root) => (await issuerFor(ports, 'people')) ?? root)
        .then((authority) => enrolPerson(ports, settings, authority, request, meta))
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
    async createIssuing(purpose, meta) {
      const created = await createIssuing(ports, settings, purpose, meta);
      await ensureCrls(ports, meta);
      return created;
    },
    requestForPerson: (person, meta) => requestForPerson(ports, settings, person, meta),
    requestAuthority: (meta) => requestAuthority(ports, settings, meta),
    async installAuthority(certificates, meta) {
      const installed = await installAuthority(ports, settings, certificates, meta);
      if (installed.kind === 'done') await ensureCrls(ports, meta);
      return installed;
    },
    rootKey: {
      save: (password, meta) => saveRootKey(ports, password, meta),
      remove: (file, meta) => removeRootKey(ports, settings, file, meta),
      lend: (file, meta) => lendRootKey(ports, file, meta),
    },
  };
}
