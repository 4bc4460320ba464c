/**
 * Decides who gets a certificate from which external CA, and when. Certificates cost money, so every reason for an
 * automatic order is either an operator's action or limited in time.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import type { Instant } from '#domain/kernel/decider.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import {
  type ExternalIssuer,
  type ExternalIssuers,
  findIssuerForAddress,
  findIssuerForRequest,
  issuerId,
  isUnmetered,
  listIssuersForAddress,
} from '#domain/pki/certificates/external-issuers.ts';
import { hasFailed, isUnusable } from '#domain/pki/certificates/external-request.ts';
import type { UserFacts } from '#domain/policy/facts.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import { findPersonalName, isSurnameAttribute, type PersonalName } from '#domain/users/personal-name.ts';
import type { OrderedCertificate } from '#projections/external-issuing.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { EnrolledUser } from '#projections/users.ts';
import { selectCurrentSmimeKeys } from './certified-keys.ts';
import { RENEW_BEFORE_MS } from './key-status.ts';

const RETRY_REJECTED_MS = DAY_MS; // The user may have been added to the CA's directory meanwhile.
const RENEW_AFTER_MS_MIN = 12 * HOUR_MS; // Private CAs may issue for a day at a time.
const LIMITED_RENEW_AFTER_MS_MIN = 7 * DAY_MS; // A monthly limit means that orders are paid for.
const BLOCKING_MS_MAX = DAY_MS; // A request that fails for longer may be failing for its user alone.
const UNUSABLE_MAX = 3; // In a row. By then the product is at fault, not the user.

/** Users' groups and attributes, from lists and directories. `prefetch` loads those that `getUserFacts` reports as unknown. */
export interface UserDirectory {
  getUserFacts(address: string): UserFacts;
  prefetch(addresses: readonly string[]): Promise<void>;
}

export interface OrderDeps {
  readonly models: ReadModels;
  readonly directory: UserDirectory;
}

/** Whether the directory can affect the choice of CA or the names in the certificate. */
const usesDirectory = (issuers: ExternalIssuers, address: string): boolean =>
  listIssuersForAddress(issuers, address).some(
    ({ group, orderFor, product }) => (group ?? orderFor ?? product) !== undefined,
  );

export const prefetchDirectoryData = (
  { models, directory }: OrderDeps,
  addresses: readonly string[],
  issuers = models.externalIssuing.issuers,
): Promise<void> => directory.prefetch(addresses.filter((address) => usesDirectory(issuers, address)));

/** The CA that is responsible for a user; null for the built-in one, `unknown` until the directory has responded. */
export function findIssuerForUser(
  { models, directory }: OrderDeps,
  { address, link, byOperator }: Pick<EnrolledUser, 'address' | 'link' | 'byOperator'>,
  issuers = models.externalIssuing.issuers,
): ExternalIssuer | 'unknown' | null {
  // Partners have assigned this exact certificate to the domain, so our own CA renews it, and only when it expires.
  if (parseDomainKeysAddress(address) !== null || !models.users.findDomain(address)) return null;
  if (!usesDirectory(issuers, address)) return findIssuerForAddress(issuers, address);
  const { groups, attributes, unknown } = directory.getUserFacts(address);
  if (unknown) return 'unknown';
  const issuer = findIssuerForAddress(issuers, address, groups);
  if (issuer?.orderFor === undefined || byOperator || link !== undefined) return issuer;
  // The address is known only from a message, and any internal sender can invent one.
  const isListed =
    groups.length + Object.keys(attributes).length > 0 || models.directory.findEntryName(address);
  return isListed ? issuer : null;
}

/** Whether the user lacks a certificate from an external CA, or should get its successor now. */
export function needsOrder(
  models: ReadModels,
  user: EnrolledUser,
  at: Instant,
  issuers = models.externalIssuing.issuers,
): boolean {
  const address = addressKey(user.address);
  const applicableIssuers = listIssuersForAddress(issuers, address);
  if (!applicableIssuers.some((issuer) => isEligibleForOrder(issuer, user))) return false;
  const candidate = { address, issuers, at, mayBeCharged: !applicableIssuers.every(isUnmetered) };
  if (hasBlockingRequest(models, candidate) || hasCurrentOrderedCertificate(models, candidate)) return false;
  return !(candidate.mayBeCharged && hasCurrentImportedCertificate(models, candidate));
}

interface OrderCandidate {
  readonly address: string;
  readonly issuers: ExternalIssuers;
  readonly at: Instant;
  /** Whether one of the CAs for this address may charge for a certificate. */
  readonly mayBeCharged: boolean;
}

/** A request to a CA that is still connected counts even after the user's groups change, which may happen repeatedly. */
function hasBlockingRequest(
  { externalIssuing }: ReadModels,
  { address, issuers, at, mayBeCharged }: OrderCandidate,
): boolean {
  const request = externalIssuing.getRequest(address);
  if (request.status === 'none' || !findIssuerForRequest(issuers, address, request)) return false;
  if (request.status === 'refused')
    return (mayBeCharged && isUnusable(request)) || at < request.at + RETRY_REJECTED_MS;
  return request.status === 'waiting';
}

/** Whether the latest certificate from a CA that is still connected is usable, and not due for renewal. */
function hasCurrentOrderedCertificate(
  { externalIssuing, certificates, ownKeys }: ReadModels,
  { address, issuers, at }: OrderCandidate,
): boolean {
  const latest = externalIssuing.findLatestCertificate(address);
  if (!latest) return false;
  const certificate = certificates.get(latest.sha256);
  if (certificate?.status !== 'known' || ownKeys.get(certificate.facts.keyId ?? '')?.status !== 'active')
    return false;
  const issuer = findIssuerForRequest(issuers, address, latest);
  return issuer !== null && at <= computeRenewalTime(latest, issuer);
}

/** Whether the user signs with an imported certificate that is not due for renewal. */
function hasCurrentImportedCertificate(models: ReadModels, { address, at }: OrderCandidate): boolean {
  const signing = selectCurrentSmimeKeys(models, address, at, 0)?.signature.certificate;
  const certificate = signing === undefined ? null : models.certificates.get(signing);
  if (!certificate || certificate.origin === 'own-ca') return false;
  if (models.externalIssuing.listByHolder(address).some(({ sha256 }) => sha256 === signing)) return false;
  return at <= certificate.facts.notAfter - RENEW_BEFORE_MS;
}

/** A user has S/MIME keys from the first signed message on. */
export const isEligibleForOrder = ({ orderFor }: ExternalIssuer, { smime }: EnrolledUser): boolean =>
  smime !== null || orderFor === 'known-users';

/** Counts from the certificate's arrival, so that a backdated one is not due at once. */
function computeRenewalTime({ at, notAfter }: OrderedCertificate, issuer: ExternalIssuer): Instant {
  const due = notAfter - Math.min(RENEW_BEFORE_MS, (notAfter - at) / 3);
  if (isUnmetered(issuer)) return due;
  return Math.max(
    due,
    at + (issuer.ordersPerMonth === undefined ? RENEW_AFTER_MS_MIN : LIMITED_RENEW_AFTER_MS_MIN),
  );
}

export function isAtLimit({ externalIssuing }: ReadModels, issuer: ExternalIssuer, at: Instant): boolean {
  return externalIssuing.getOrderCounts(issuer, at).orders >= (issuer.ordersPerMonth ?? Infinity);
}

/** Automatic orders stop until an operator's request succeeds or the connection is changed. */
export function isSuspended({ externalIssuing }: ReadModels, issuer: ExternalIssuer, at: Instant): boolean {
  return !isUnmetered(issuer) && externalIssuing.getOrderCounts(issuer, at).unusable >= UNUSABLE_MAX;
}

export const acceptsOrders = (models: ReadModels, issuer: ExternalIssuer, at: Instant): boolean =>
  !isAtLimit(models, issuer, at) && !isSuspended(models, issuer, at);

/** The CA at which the user has a pending request. */
export function findPendingIssuer(
  { externalIssuing }: Pick<ReadModels, 'externalIssuing'>,
  address: string,
): ExternalIssuer | null {
  const request = externalIssuing.getRequest(addressKey(address));
  return request.status === 'waiting'
    ? findIssuerForRequest(externalIssuing.issuers, address, request)
    : null;
}

/**
 * The IDs of the connections with a failed request, which get no new orders until it goes through. Connections to one
 * server may have different accounts. Requests that are due again by `ignoreDueBy` are left out.
 */
export function findUnavailableIssuers(
  models: ReadModels,
  at: Instant,
  { ignoreDueBy = 0 } = {},
): Set<string> {
  const ids = new Set<string>();
  for (const [address, request] of models.externalIssuing.requests) {
    if (request.status !== 'waiting' || !hasFailed(request) || request.askAt <= ignoreDueBy) continue;
    const issuer = findPendingIssuer(models, address);
    if (issuer && at < request.since + BLOCKING_MS_MAX && shouldContinueOrder(models, address))
      ids.add(issuerId(issuer));
  }
  return ids;
}

/** An order that the CA has accepted is collected even if the user has left, so that it can be revoked. */
export function shouldContinueOrder(models: ReadModels, address: string): boolean {
  const request = models.externalIssuing.getRequest(address);
  const issuer = findPendingIssuer(models, address);
  if (!issuer || request.status !== 'waiting') return false;
  return models.users.findEnrolled(address) !== null || (request.resume !== '' && issuer.autoRevoke === true);
}

/** The user's personal name, or null. `unknown` if the user is from a directory that has not supplied any surnames yet. */
export function findNameForCertificate(
  { models, directory }: OrderDeps,
  address: string,
): PersonalName | 'unknown' | null {
  const name = findPersonalName(directory.getUserFacts(address).attributes);
  if (name !== null || models.users.findEnrolled(address)?.link === undefined) return name;
  return Object.keys(models.directory.names().attributes).some(isSurnameAttribute) ? null : 'unknown';
}
