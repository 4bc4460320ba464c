/** Reads external CAs from the read models and changes them through their decider. Passwords are encrypted by `keys`. */

import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { ALL_DOMAINS } from '#domain/pki/certificates/certificate-profile.ts';
import {
  type AcmeAccount,
  EXTERNAL_ISSUERS_STREAM,
  type ExternalIssuer,
  externalIssuersDecider,
  issuerOfAddress,
  type TlsIdentity,
} from '#domain/pki/certificates/external-issuers.ts';
import type { ExternalRequest } from '#domain/pki/certificates/external-request.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import {
  awaitReadModels,
  perform,
  refusal,
  type ServiceDeps,
  throwRefusal,
} from '#node/admin/server/api/service-deps.ts';
import { certificatesInFile } from '#node/formats/crypto/key-file.ts';
import { caSettingsOf } from '#node/pki/ca/ca-ports.ts';
import { readOrder } from '#node/pki/ca/connectors/acme-order.ts';
import { CONNECTORS } from '#node/pki/ca/connectors/connectors.ts';
import { type EnrolmentResult, requestFromIssuer } from '#node/pki/ca/external-enrolment.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';

export interface IssuerRow extends Pick<ExternalIssuer, 'domain' | 'protocol' | 'url' | 'trust'> {
  readonly user: string | null;
  /** For ACME, the contact address registered with the CA. */
  readonly contact: string | null;
  /** For EST, when the gateway's TLS client certificate expires; null if it has none. */
  readonly identityUntilMs: number | null;
  /** Number of users with a currently valid certificate from this CA. */
  readonly issued: number;
  /** Number of users waiting for a certificate. */
  readonly waiting: number;
  /** Users whose requests were rejected or are stalled, with the reason. May be truncated. */
  readonly problems: readonly { readonly address: string; readonly why: string }[];
  /** Number of problems omitted from `problems`, if any. */
  readonly moreProblems?: number;
}

export interface IssuerChange extends Pick<ExternalIssuer, 'domain' | 'protocol' | 'url' | 'trust'> {
  readonly user: string | null;
  /** If absent, this user's stored password for this server is kept. */
  readonly password?: string | undefined;
  /** ACME only. */
  readonly contact: string | null;
  /** EST only: the TLS client certificate and private key (PEM). If absent, the one stored for this server is kept. */
  readonly identity?: string | null | undefined;
}

export type IssuerOutcome = Exclude<EnrolmentResult, { kind: 'not-possible' }>;

const PROBLEMS_MAX = 20;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

interface Deps extends ServiceDeps {
  readonly fetch: Pick<FetchPort, 'exchange'>;
}

export type IssuersService = ReturnType<typeof issuersService>;

export function issuersService(deps: Deps) {
  const { models, keys } = deps;
  const { externalIssuing } = models;

  async function userOf(
    { domain, user, password }: IssuerChange,
    url: string,
  ): Promise<ExternalIssuer['user']> {
    if (user === null) return null;
    if (password === undefined) {
      // Reuse a password only for the server it was entered for, so that it never leaks to another.
      const known = issuerAt(domain, url);
      if (known?.user?.name === user) return known.user;
      throw new AdminRefusal('not-allowed', "Enter this user's password as well.");
    }
    return { name: user, password: await sealedSecret(password) };
  }

  const issuerAt = (domain: string, url: string): ExternalIssuer | undefined =>
    externalIssuing.issuers.find((item) => item.domain === domain && item.url === url);

  const sealedSecret = (secret: string): Promise<string> => sealPassword(keys, secret).catch(throwRefusal);

  /** Keeps the account key, because pending orders belong to it. */
  async function accountOf({ domain, contact }: IssuerChange, url: string): Promise<AcmeAccount> {
    const known = issuerAt(domain, url)?.account;
    if (known) return { ...known, contact };
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    return { contact, key: await sealedSecret(JSON.stringify(privateKey.export({ format: 'jwk' }))) };
  }

  async function identityOf({ domain, identity }: IssuerChange, url: string): Promise<TlsIdentity | null> {
    if (identity === undefined) return issuerAt(domain, url)?.identity ?? null;
    if (identity === null) return null;
    const certificate = (identity.match(CERTIFICATE) ?? []).join('\n');
    if (!keyMatches(certificate, identity)) {
      const text = 'The file must contain a certificate and its unencrypted private key in PEM format.';
      throw new AdminRefusal('malformed', text);
    }
    return { certificate, key: await sealedSecret(identity.replace(CERTIFICATE, '')) };
  }

  return {
    list: async (): Promise<readonly IssuerRow[]> =>
      externalIssuing.issuers.map((issuer) => rowOf(deps, issuer)),
    async set(change: IssuerChange, by: Actor) {
      const { domain, protocol, trust } = change;
      if (domain !== ALL_DOMAINS && !models.people.domainOf(`x@${domain}`)) throw refusal('not-ours');
      const url = CONNECTORS[protocol].addressOf(change.url);
      if (url === null) {
        throw new AdminRefusal(
          'malformed',
          'The URL must begin with https:// and must not contain a password.',
        );
      }
      if (trust !== null && !hasCertificate(trust)) {
        throw new AdminRefusal('malformed', 'The CA file contains no certificate.');
      }
      if (change.contact !== null && protocol !== 'acme') {
        throw new AdminRefusal('malformed', 'A contact address applies only to ACME servers.');
      }
      const identity = protocol === 'est' ? await identityOf(change, url) : null;
      const command = {
        type: 'SetExternalIssuer' as const,
        ...{ domain, protocol, url, trust },
        user: await userOf(change, url),
        ...(protocol === 'acme' && { account: await accountOf(change, url) }),
        ...(identity && { identity }),
      };
      await perform(deps, externalIssuersDecider, EXTERNAL_ISSUERS_STREAM, command, by);
    },
    async remove({ domain }: { domain: string }, by: Actor) {
      const command = { type: 'RemoveExternalIssuer', domain } as const;
      await perform(deps, externalIssuersDecider, EXTERNAL_ISSUERS_STREAM, command, by);
    },
    /** Requests a user's certificate now and activates it. */
    async request(request: { address: string }, by: Actor): Promise<IssuerOutcome> {
      const address = addressOf(request.address);
      const issuer = issuerOfAddress(externalIssuing.issuers, address);
      if (!issuer) {
        throw new AdminRefusal(
          'not-allowed',
          'No external CA is configured for this mail domain. See: sealgate ca connect',
        );
      }
      const person = { address, name: models.people.person(address)?.name ?? '', keepsRefusedKey: false };
      const ports = { ...deps, seen: () => awaitReadModels(deps) };
      const ca = caSettingsOf(deps.settings);
      const result = await requestFromIssuer(ports, ca, issuer, person, by).catch(throwRefusal);
      await awaitReadModels(deps);
      if (result.kind !== 'not-possible') return result;
      throw refusal(result.refusal === 'not-our-domain' ? 'not-ours' : result.refusal);
    },
  };
}

function rowOf({ models, nowMs }: Deps, issuer: ExternalIssuer): IssuerRow {
  const { domain, protocol, url, trust, user, account, identity } = issuer;
  const { issuers, requests } = models.externalIssuing;
  const issuerRequests = [...requests].filter(([address]) => issuerOfAddress(issuers, address) === issuer);
  const problems = issuerRequests.flatMap(([address, request]) => {
    const why = problemOf(request);
    return why === '' ? [] : [{ address, why }];
  });
  const isValid = (item: (typeof issuerRequests)[number][1]): boolean =>
    item.status === 'answered' &&
    item.notAfter > nowMs() &&
    models.certificates.get(item.certificate)?.status === 'known';
  return {
    domain,
    protocol,
    url,
    trust,
    user: user?.name ?? null,
    contact: account?.contact ?? null,
    identityUntilMs: identity ? new X509Certificate(identity.certificate).validToDate.getTime() : null,
    issued: issuerRequests.filter(([, request]) => isValid(request)).length,
    waiting: issuerRequests.filter(([, { status }]) => status === 'waiting').length,
    problems: problems.slice(0, PROBLEMS_MAX),
    ...(problems.length > PROBLEMS_MAX && { moreProblems: problems.length - PROBLEMS_MAX }),
  };
}

/** Empty if there is no problem. */
function problemOf(request: ExternalRequest): string {
  if (!('why' in request)) return '';
  if (request.why !== '' || request.status !== 'waiting') return request.why;
  const problem = readOrder(request.resume)?.problem;
  return problem === undefined ? '' : `the address validation message was not accepted: ${problem}`;
}

function keyMatches(certificate: string, key: string): boolean {
  try {
    return new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

const hasCertificate = (pem: string): boolean => certificatesInFile(Buffer.from(pem)).length > 0;
