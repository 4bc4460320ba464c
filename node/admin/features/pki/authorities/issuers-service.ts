/** Reads external CAs from the read models and changes them through their decider. */

import { X509Certificate } from 'node:crypto';
import { ALL_DOMAINS } from '#domain/pki/certificates/certificate-profile.ts';
import {
  EXTERNAL_ISSUERS_STREAM,
  type ExternalIssuer,
  externalIssuersDecider,
  issuerOfAddress,
  type ProtocolSettings,
} from '#domain/pki/certificates/external-issuers.ts';
import type { ExternalRequest } from '#domain/pki/certificates/external-request.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  awaitReadModels,
  perform,
  refusal,
  type ServiceDeps,
  throwRefusal,
} from '#node/admin/server/api/service-deps.ts';
import { caSettingsOf } from '#node/pki/ca/ca-ports.ts';
import { readOrder } from '#node/pki/ca/connectors/acme-order.ts';
import { LISTED_SETTINGS, type ListedSetting, shortLine } from '#node/pki/ca/connectors/connector.ts';
import { CONNECTORS } from '#node/pki/ca/connectors/connectors.ts';
import { type EnrolmentResult, requestFromIssuer } from '#node/pki/ca/external-enrolment.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { type IssuerSettings, issuerFrom, SETTING_NAMES } from './issuer-settings.ts';

export interface IssuerRow
  extends Pick<ExternalIssuer, 'domain' | 'protocol' | 'url' | 'trust'>,
    Omit<ProtocolSettings, 'secret'> {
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

/** The result of a connection test. */
export interface IssuerTest {
  /** Null if the CA responded and offers everything that the settings name. */
  readonly problem: string | null;
  /** The values that the CA offers for `product`, `organisationId` and `fingerprint`. */
  readonly choices: readonly {
    readonly setting: ListedSetting;
    readonly id: string;
    readonly name: string;
  }[];
}

export type IssuerOutcome = Exclude<EnrolmentResult, { kind: 'not-possible' }>;

const PROBLEMS_MAX = 20;

interface Deps extends ServiceDeps {
  readonly fetch: Pick<FetchPort, 'exchange'>;
}

export type IssuersService = ReturnType<typeof issuersService>;

export function issuersService(deps: Deps) {
  const { models } = deps;
  const { externalIssuing } = models;

  return {
    list: async (): Promise<readonly IssuerRow[]> =>
      externalIssuing.issuers.map((issuer) => rowOf(deps, issuer)),
    async set(change: IssuerSettings, by: Actor) {
      const { domain } = change;
      if (domain !== ALL_DOMAINS && !models.people.domainOf(`x@${domain}`)) throw refusal('not-ours');
      const command = { type: 'SetExternalIssuer' as const, ...(await issuerFrom(deps, change)) };
      await perform(deps, externalIssuersDecider, EXTERNAL_ISSUERS_STREAM, command, by);
    },
    /** Records and orders nothing. The issuer need not be saved yet. */
    test: (settings: IssuerSettings): Promise<IssuerTest> => testIssuer(deps, settings),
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

async function testIssuer(deps: Deps, settings: IssuerSettings): Promise<IssuerTest> {
  // The test lists these settings, so they need not be valid yet.
  const { product, organisationId, ...account } = settings;
  const issuer = await issuerFrom(deps, account, LISTED_SETTINGS);
  const result = await CONNECTORS[issuer.protocol].test?.(deps, issuer).catch(throwRefusal);
  if (!result) {
    const text = `There is no connection test for ${issuer.protocol}. Request a certificate instead.`;
    throw new AdminRefusal('not-allowed', text);
  }
  if (result.kind !== 'connected') return { problem: result.why, choices: [] };
  const choices = LISTED_SETTINGS.flatMap((setting) =>
    (result.choices[setting] ?? []).map(({ id, name }) => ({
      setting,
      id: shortLine(id),
      name: shortLine(name),
    })),
  );
  const chosen = { product, organisationId, fingerprint: issuer.fingerprint };
  const unknown = LISTED_SETTINGS.find(
    (setting) =>
      chosen[setting] && !choices.some((item) => item.setting === setting && item.id === chosen[setting]),
  );
  const problem = unknown ? `the CA does not offer the ${SETTING_NAMES[unknown]} ${chosen[unknown]}` : null;
  return { problem, choices };
}

function rowOf({ models, nowMs }: Deps, issuer: ExternalIssuer): IssuerRow {
  const { domain, protocol, url, trust, user, account, identity } = issuer;
  const { product, organisationId, fingerprint, challengeUrl, caName } = issuer;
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
    ...{ product, organisationId, fingerprint, challengeUrl, caName },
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
