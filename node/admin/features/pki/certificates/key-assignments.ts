/**
 * Assigns certificates and keys to addresses that they do not contain. `mark` is a domain's subaddress
 * separator, such as `+`.
 */
import { canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';
import {
  keyAssignmentDecider,
  keyAssignmentStream,
  type SubaddressSeparator,
} from '#domain/pki/partners/key-assignments.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { certificateKind } from './certificate-rows.ts';
import type { CertificateAssignments } from './certificates-types.ts';
import { fingerprintFromId } from './known-certificates.ts';

export function getKeyAssignments(
  { keyAssignments }: ReadModels,
  id: string,
  addresses: readonly string[],
): CertificateAssignments {
  const assignedTo = keyAssignments.listTargets(id);
  const domains = [...addresses, ...assignedTo].map((target) => target.slice(target.lastIndexOf('@') + 1));
  return {
    assignedTo,
    tags: [...new Set(domains)].map((domain) => ({ domain, mark: keyAssignments.get(domain).mark })),
  };
}

export async function assignKey(
  deps: ServiceDeps,
  { id, to, type }: { id: string; to: string; type: 'AssignKey' | 'UnassignKey' },
  actor: Actor,
): Promise<void> {
  const { models } = deps;
  const fingerprint = fingerprintFromId(id);
  const certificate = models.certificates.getWithContents(fingerprint);
  const ownOpenPgp = models.ownKeys.findByFingerprint(fingerprint);
  if (!certificate && !ownOpenPgp && !models.partnerKeys.getWithContents(fingerprint))
    throw new AdminRefusal('unknown', 'certificates.notFound');
  const target = parseAddressOrDomain(to);
  if (certificate?.facts.usages.includes('ca') && target.includes('@'))
    throw new AdminRefusal('not-allowed', 'certificates.caCannotEncrypt');
  const isOwnKey = ownOpenPgp !== null || (certificate !== null && certificateKind(certificate) === 'own');
  if (type === 'AssignKey' && isOwnKey && !models.users.findDomain(target))
    throw new AdminRefusal('not-allowed', 'certificates.ownKeyForExternal', { target });
  await perform(deps, keyAssignmentDecider, keyAssignmentStream(target), { type, target, key: id }, actor);
}

export async function setSubaddressSeparator(
  deps: ServiceDeps,
  request: { domain: string; mark: SubaddressSeparator },
  actor: Actor,
): Promise<void> {
  const target = canonicalDomain(request.domain.replace(/^@/, ''));
  if (target === null) throw new AdminRefusal('malformed', 'input.invalidDomain', { value: request.domain });
  const command = { type: 'SetSubaddressSeparator', target, mark: request.mark } as const;
  await perform(deps, keyAssignmentDecider, keyAssignmentStream(target), command, actor);
}

/** Parses an address, or a domain with or without a leading `@`. */
export function parseAddressOrDomain(text: string): string {
  const domain = canonicalDomain(text.replace(/^@/, ''));
  if (domain !== null) return domain;
  const parsed = parseMailbox(text);
  if (!parsed.ok) throw new AdminRefusal('malformed', 'input.invalidAddressOrDomain', { value: text });
  return parsed.address.text;
}
