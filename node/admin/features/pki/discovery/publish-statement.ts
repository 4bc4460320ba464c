/** Signs and records the statements of our own domains, and keeps them in sync with the domain keys. */

import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { DomainKey } from '#domain/pki/discovery/discovered-domain.ts';
import {
  domainPublicationDecider,
  domainPublicationStream,
  type StatementSigner,
} from '#domain/pki/discovery/domain-publication.ts';
import { formatStatementBody, SIGNATURES_MAX, withSignatures } from '#domain/pki/discovery/statement.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { createKeys } from '#node/admin/features/pki/certificates/create-keys.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { getMinimalKey } from '#node/formats/crypto/openpgp/lazy-keys.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { selectCurrentSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { generateKey } from '#node/pki/ca/generate-key.ts';
import { sha256Hex } from '#node/pki/discovery/locations.ts';
import { toOpenPgpDomainKey, toSmimeDomainKey } from '#node/pki/discovery/verify-statement.ts';
import { checkDomainKey } from '#node/pki/keyring/discovered-keys.ts';
import { appendWithRetry, metaForStep } from '#node/storage/ledger/execute.ts';

export interface PublishDeps extends ServiceDeps {
  readonly ca: CertificateAuthority;
}

const ED25519_KEY_BYTES = 32;
const RETRY_MS = 10 * MINUTE_MS;

/** The keys that the domain would publish now. */
async function loadCurrentKeys({ models, nowMs }: ServiceDeps, domain: string): Promise<DomainKey[]> {
  const address = domainKeysAddress(domain);
  const smime = selectCurrentSmimeKeys(models, address, nowMs(), 0);
  const certificate = smime && models.certificates.get(smime.encryption.certificate);
  const key = models.ownKeys.get(models.users.findEnrolled(address)?.openPgp?.keyId ?? '');
  const openPgp =
    key?.status === 'active' && (await getMinimalKey(fromBase64Url(key.facts.publicKey), address, nowMs()));
  return [
    ...(certificate ? [toSmimeDomainKey(fromBase64Url(certificate.facts.der))] : []),
    ...(openPgp ? [await toOpenPgpDomainKey(openPgp, nowMs())] : []),
  ];
}

/** Creates the missing keys. One technology is enough, since a CA may be slow to issue. */
async function ensureKeys(deps: PublishDeps, domain: string, actor: Actor): Promise<DomainKey[]> {
  const existing = await loadCurrentKeys(deps, domain);
  const errors: unknown[] = [];
  for (const technology of ['smime', 'openpgp'] as const) {
    if (existing.some((key) => key.technology === technology)) continue;
    await createKeys(deps, { address: domain, technology }, actor).catch((error) => errors.push(error));
  }
  const keys = await loadCurrentKeys(deps, domain);
  // Dropping an expired key would tell senders that they need not wait for its successor.
  const isOverdue = (published: DomainKey): boolean =>
    checkDomainKey(deps.models, published, deps.nowMs()) === 'expired' &&
    !keys.some(({ technology }) => technology === published.technology);
  if (keys.length > 0 && !deps.models.domainPublications.getState(domain)?.keys.some(isOverdue)) return keys;
  throw errors[0] ?? new AdminRefusal('not-allowed', 'discovery.noNewKey');
}

async function createSigner(deps: ServiceDeps, domain: string, actor: Actor): Promise<StatementSigner> {
  const owner = { kind: 'authority', id: `discovery-${domain}` } as const;
  const meta = metaForStep(actor, 'signing key');
  const { keyId, publicKey, buildEvent } = await generateKey(deps, { type: 'ed25519' }, owner, 'sign', meta);
  const event = buildEvent(0);
  await appendWithRetry(deps.ledger, [event], { stream: event.stream, version: 0 });
  await awaitReadModels(deps);
  return { keyId, publicKey: Buffer.from(publicKey.subarray(-ED25519_KEY_BYTES)).toString('hex') };
}

function computeDigests(keys: readonly DomainKey[]) {
  const digests = new Map(keys.map((key) => [key.technology, sha256Hex(fromBase64Url(key.bytes))]));
  return { smime: digests.get('smime') ?? null, openPgp: digests.get('openpgp') ?? null };
}

interface PublishOptions {
  readonly newSigningKey?: boolean;
}

/** Without keys, this is a withdrawal. Does nothing if the statement would not change. */
async function recordStatement(
  deps: ServiceDeps,
  domain: string,
  findKeys: () => Promise<readonly DomainKey[]>,
  actor: Actor,
  { newSigningKey = false }: PublishOptions = {},
): Promise<void> {
  const current = deps.models.domainPublications.getState(domain);
  const keys = await findKeys();
  if (current && !newSigningKey && isDeepStrictEqual(computeDigests(keys), computeDigests(current.keys)))
    return;
  const newSigners = !current || newSigningKey ? [await createSigner(deps, domain, actor)] : [];
  const signers = [...newSigners, ...(current?.signers ?? [])].slice(0, SIGNATURES_MAX);
  const expectedIssued = current?.issued ?? 0;
  const issued = Math.max(Math.floor(actor.atMs / 1000), expectedIssued + 1);
  const body = formatStatementBody({
    domain,
    issued,
    signer: signers[0]!.publicKey,
    ...computeDigests(keys),
  });
  const signatures = signers.map(async ({ keyId, publicKey: signer }) => {
    const value = await deps.keys.sign({ keyId, scheme: { scheme: 'ed25519' }, tbs: Buffer.from(body) });
    return { signer, value: Buffer.from(value).toString('base64') };
  });
  const publication = { text: withSignatures(body, await Promise.all(signatures)), issued, keys, signers };
  const command = { type: 'PublishStatement', publication, expectedIssued } as const;
  await perform(deps, domainPublicationDecider, domainPublicationStream(domain), command, actor);
}

export const publishKeys = (deps: PublishDeps, domain: string, actor: Actor, options?: PublishOptions) =>
  recordStatement(deps, domain, () => ensureKeys(deps, domain, actor), actor, options);

export const withdrawKeys = (deps: ServiceDeps, domain: string, actor: Actor) =>
  recordStatement(deps, domain, async () => [], actor);

/** Publishes renewed keys, replaces revoked ones, and withdraws the keys of a domain that is no longer ours. */
export function createPublicationUpdater(
  deps: PublishDeps,
  isLeader: () => Promise<boolean>,
): () => Promise<void> {
  const { models, settings, log, nowMs } = deps;
  /** The key state at the last attempt, by domain. */
  const attempts = new Map<string, { readonly state: string; readonly atMs: number }>();
  const isActive = (domain: string): boolean =>
    (models.domainPublications.getState(domain)?.keys.length ?? 0) > 0;

  function describeKeyState(domain: string): string {
    const address = domainKeysAddress(domain);
    const key = models.ownKeys.get(models.users.findEnrolled(address)?.openPgp?.keyId ?? '');
    const certificate = selectCurrentSmimeKeys(models, address, nowMs(), 0)?.encryption.certificate;
    return [models.users.findDomain(address) !== null, certificate, key?.status, key?.facts.publicKey].join();
  }

  return async () => {
    const domains = [...models.domainPublications.byId.keys()].filter(isActive);
    if (domains.length === 0 || !(await deps.ledger.status()).writable || !(await isLeader())) return;
    for (const domain of domains) {
      const lastAttempt = attempts.get(domain);
      const state = describeKeyState(domain);
      const atMs = nowMs();
      if (!isActive(domain) || (lastAttempt?.state === state && atMs - lastAttempt.atMs < RETRY_MS)) continue;
      attempts.set(domain, { state, atMs });
      const isInternal = models.users.findDomain(domainKeysAddress(domain)) !== null;
      const reason = isInternal ? 'the domain keys have changed' : 'the mail domain was removed';
      const actor = { requestId: randomUUID(), actor: `node/${settings.node}`, reason, atMs };
      const update = isInternal ? publishKeys(deps, domain, actor) : withdrawKeys(deps, domain, actor);
      await update.catch(({ message }: Error) =>
        log.warn({ domain, error: message }, 'cannot update the domain key statement'),
      );
    }
  };
}
