/** The sections of the gateway's state, each as rows for JSON: one table. No secret and no password hash is in it. */
import type { Credentials } from '#domain/operators/credentials.ts';
import type { Capability } from '#domain/partners/partner.ts';
import type { ReadModels } from './read-models.ts';
import { bookRows, ruleRows } from './rule-rows.ts';
import type { SettingStreams } from './setting-streams.ts';

/** Every row has an `id` that names the same thing in every state. */
export interface StateRow {
  readonly id: string;
  readonly [field: string]: unknown;
}

export const SECTION_ROWS = {
  organisations: (models) =>
    models.organisations.names().map((name) => {
      const { published } = models.policy.of(name);
      return {
        id: name,
        rulesPosition: published && String(published.position),
      };
    }),
  mailDomains: (models) =>
    [...models.people.domains()].map(({ domain, settings, ...rest }) => {
      return { id: domain, ...settings, ...rest };
    }),
  people: (models) =>
    [...models.people.people()].map(({ address, name, language, smime, openPgp, sinceMs }) => ({
      id: address,
      name,
      language,
      signatureCertificate: smime?.signature.certificate ?? null,
      encryptionCertificate: smime?.encryption.certificate ?? null,
      openPgpKey: openPgp?.fingerprint ?? null,
      sinceMs,
    })),
  directory: (models) =>
    models.directory.lists().flatMap(({ name, entries }) =>
      [...entries.values()].map((entry) => ({
        id: `${name}/${entry.name}`,
        attributes: Object.entries(entry.attributes).map(
          ([attribute, values]) => `${attribute}=${values.join(', ')}`,
        ),
        groups: entry.groups,
      })),
    ),
  directories: (models) =>
    models.directories.all().map(({ settings: { name, user, seats, ...settings }, isStarted }) => ({
      id: name,
      ...settings,
      user: user?.dn ?? null,
      seats: seats && (seats.groups.length > 0 ? seats.groups : 'everybody'),
      isStarted,
    })),
  deputies: (models) =>
    [...models.deputies.all()].map(({ address, from, until, ...rest }) => ({
      id: address,
      fromMs: from,
      untilMs: until,
      ...rest,
    })),
  certificates: (models) =>
    [...models.certificates.all()].map(({ facts, status, trust, origin, revocation }) => ({
      id: `smime/${facts.sha256}`,
      addresses: facts.addresses,
      subject: facts.subject,
      issuer: facts.issuer,
      serial: facts.serial,
      usages: facts.usages,
      notBeforeMs: facts.notBefore,
      notAfterMs: facts.notAfter,
      keyId: facts.keyId,
      origin,
      trust,
      revoked: status === 'revoked',
      revocation,
    })),
  partnerKeys: (models) =>
    [...models.partnerKeys.all()].map(({ fingerprint, facts, status, origin }) => ({
      id: `openpgp/${fingerprint}`,
      addresses: facts.addresses,
      userIds: facts.userIds,
      usages: facts.usages,
      expiresAtMs: facts.expiresAt,
      origin,
      trust: status,
    })),
  reach: (models) =>
    [...models.reach.all()].map(({ target, keys, mark }) => ({
      id: target,
      keys: keys.map(({ key }) => key),
      tagMark: mark,
    })),
  partners: (models) =>
    [...models.partners.all()].map(({ address, announced, profile }) => ({
      id: address ?? '',
      announced: announced ? announced.capabilities.map(capabilityWord) : null,
      announcedWith: announced?.certificate ?? null,
      profile: profile?.name ?? 'automatic',
      profileCapabilities: profile ? profile.capabilities.map(capabilityWord) : null,
    })),
  keys: (models) =>
    [...models.ownKeys.all()].map(({ facts, status, since }) => ({
      id: facts.keyId,
      technology: facts.technology,
      usage: facts.usage,
      owner: facts.owner.kind === 'person' ? facts.owner.address : `authority ${facts.owner.id}`,
      fingerprint: facts.fingerprint ?? null,
      state: status,
      sinceMs: since,
    })),
  authorities: (models) => authorityRows(models),
  anchors: (models) =>
    [...models.authorities.anchors()].map(({ facts }) => {
      return { id: facts.sha256, subject: facts.subject, notAfterMs: facts.notAfter };
    }),
  operators: (models) =>
    [...models.operators.all()].map((operator) => ({
      id: operator.operatorId,
      name: operator.name,
      roles: operator.roles,
      ownRoles: operator.ownRoles ?? [],
      organisation: operator.organisation ?? null,
      state: operator.status,
      mustChange: operator.mustChange,
      ...factorsOf(models.signIn.credentialsOf(operator.operatorId)),
      createdAtMs: operator.createdAtMs,
    })),
  consent: (models) => models.approvals.demandedFor.map((act) => ({ id: act })),
  pdfPairs: (models) =>
    [...models.pdf.pairs()].map(({ sender, recipient, language, passwords }) => {
      const last = passwords.at(-1);
      return {
        id: `${sender}/${recipient}`,
        passwords: passwords.length,
        origin: last?.origin ?? null,
        sinceMs: last?.since ?? null,
        expiresAtMs: last?.expiresAt ?? null,
        untilMs: last?.until ?? null,
        language,
      };
    }),
  pdfSettings: (models) => [
    { id: 'policy', ...models.pdf.policy },
    ...[...models.pdf.templates()].map(([domain, { logo, ...settings }]) => {
      return { id: `template ${domain}`, ...settings, logo: logo?.type ?? null };
    }),
  ],
  // Neither the lock nor its salt: whoever has them can try passwords.
  webmailAccounts: (models) =>
    [...models.webmail.accounts()].map((account) => ({
      id: account.address,
      state: account.status,
      openedAtMs: account.openedAt,
      passwordAtMs: account.passwordAt,
      ownPasswordAtMs: account.chosenAt,
      language: account.language,
    })),
  webmailServers: (models) =>
    models.webmail.servers().map(({ name, host, port, fingerprint, since }) => {
      return { id: name, host, port, fingerprint, sinceMs: since };
    }),
  webmailSettings: (models) => [{ id: 'policy', ...models.webmail.policy }],
  noticeTexts: (models) =>
    [...models.notices.templates()].map(([domain, texts]) => ({ id: domain, ...texts })),
  timeStampServers: (models) =>
    models.timeStamps.servers.map(({ url, user, policy, trusted }) => {
      return { id: url, user: user?.name ?? null, policy, trusted };
    }),
  externalIssuers: (models) =>
    models.externalIssuing.issuers.map(({ domain, protocol, url, user, trust, account }) => {
      const contact = account && { contact: account.contact };
      return { id: domain, protocol, url, user: user?.name ?? null, trust, ...contact };
    }),
  devices: (models) =>
    models.devices.all().map(({ name, settings, passwords, certificates, isOn }) => ({
      id: name,
      ...settings,
      passwords: passwords.map(({ setAt }) => setAt),
      certificates: certificates.map((one) => (one.by === 'name' ? one.name : one.sha256)),
      isOn,
    })),
  cloudServers: (models) =>
    models.cloudServers.all().map(({ name, settings: { user, ...settings }, ...server }) => ({
      id: name,
      ...settings,
      user: user?.name ?? null,
      certificateNames: server.certificate?.names ?? [],
      returns: server.returns,
    })),
  dkim: (models) => [
    { id: 'checks', ...models.dkim.checks },
    ...[...models.dkim.all()].flatMap(([domain, all]) =>
      all.map(({ name, status, since, keys }) => ({
        id: `${name}._domainkey.${domain}`,
        state: status,
        sinceMs: since,
        keys: keys.map(({ keyId }) => keyId),
      })),
    ),
  ],
  connectionRules: (models) =>
    models.door.rules.map(({ name, ...rule }, i) => ({ id: name, place: i + 1, ...rule })),
  receiveLimits: (models) => Object.entries(models.door.limits).map(([name, value]) => ({ id: name, value })),
  roles: (models) => [...models.ownRoles.all].map(([id, permissions]) => ({ id, permissions })),
  tokens: (models) =>
    [...models.apiTokens.all()].map(({ status, facts: { tokenId, maker, scope, organisation, until } }) => ({
      id: tokenId,
      maker,
      scope,
      organisation,
      untilMs: until,
      state: status,
    })),
  alarmChannels: (models) =>
    models.alarmChannels.all().map(({ name, kind, target, least }) => ({ id: name, kind, target, least })),
  erasures: (models) =>
    [...new Map(models.erasures.all().map((one) => [one.address, one])).values()].map(
      ({ address, atMs, underWay }) => ({ id: address, erasedAtMs: atMs, isUnderWay: underWay !== null }),
    ),
  signIn: ({
    signIn: {
      settings: { policy, provider, breakGlass },
    },
  }) => [
    { id: 'policy', ...policy, breakGlass },
    ...(provider ? [{ ...provider, id: 'provider', secret: undefined }] : []),
  ],
  rules: ruleRows,
  ruleBooks: bookRows,
  approvals: (models) =>
    [...models.approvals.all()].map(({ status, facts: { approvalId, act, about, by } }) => ({
      id: approvalId,
      act,
      about,
      by,
      state: status,
    })),
  keyServers: ({
    keySearch: {
      search: { sources, ...search },
    },
  }) => [
    { id: '*', ...search },
    ...sources.map(({ name, ...source }, i) => ({
      ...source,
      id: name,
      place: i + 1,
      ...('user' in source && { user: source.user?.dn ?? null }),
    })),
  ],
  gateways: (models) =>
    models.gateways.members.map(({ node, name, role, site }) => ({ id: name, node, role, site })),
  settings: (_, settings) => settings.rows(),
} satisfies Record<string, (models: ReadModels, settings: SettingStreams) => readonly StateRow[]>;

const factorsOf = ({ app, passkeys, identity }: Credentials) => ({
  hasApp: app !== null,
  passkeys: passkeys.map(({ name }) => name),
  identity,
});

const capabilityWord = ({ oid, parameters }: Capability): string =>
  parameters === null ? oid : `${oid}:${parameters}`;

function authorityRows(models: ReadModels): StateRow[] {
  return [...models.authorities.authorities()].map(({ facts, revoked, crl, crlIsDue }) => {
    const serials: string[] = [];
    for (let rest = revoked; rest; rest = rest.before) serials.push(rest.line.serial);
    return {
      id: facts.authorityId,
      purpose: facts.purpose ?? 'root',
      certificate: facts.sha256,
      subject: facts.subject,
      notAfterMs: facts.notAfter,
      crlUrl: facts.crlUrl,
      crlNumber: crl?.number ?? null,
      crlIsDue,
      revokedSerials: serials.reverse(),
    };
  });
}
