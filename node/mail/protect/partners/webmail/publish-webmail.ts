/**
 * Publishes the webmail servers, the gateways' credentials and the shared settings to `send`, in a file encrypted to
 * the queue key.
 */

import { existsSync } from 'node:fs';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { LANGUAGES, type Language } from '#domain/kernel/language.ts';
import { sendingLimitsSchema } from '#domain/partners/contact/sending-limits.ts';
import type { TemplateRecord } from '#domain/partners/pdf/template-record.ts';
import { getSignInMethods } from '#domain/policy/actions.ts';
import { isEnforced } from '#domain/policy/rules/rule.ts';
import {
  getDomainBranding,
  getDomainTemplate,
  getWebmailUrl,
  toBranding,
} from '#node/partners/page-kit/branding.ts';
import type { SharedSettings, Site } from '#node/partners/webmail/protocol/shared-settings.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import { openSecret } from '#node/pki/keys/unseal.ts';
import { hostCertificatesPath, parseHostCertificates } from '#node/pki/tls/host-certificates.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { readIfExists, readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { WebmailFile, WebmailRoute } from '#node/storage/queue/webmail-state.ts';
import { Sealer } from '#node/storage/spool/sealed-file.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { NamedWebmailServer } from '#projections/webmail.ts';

const POLL_MS = 500; // The same interval as for mail domains.

interface Ports {
  readonly settings: { readonly timeZone?: string | undefined };
  readonly layout: Pick<Layout, 'queueWebmail' | 'queuePublicKey' | 'spoolPublicKey' | 'serverCertificates'>;
  readonly models: ReadModels;
  readonly ledger: Pick<LedgerPort, 'status'>;
  readonly keys: Pick<KeysPort, 'openToken'>;
  readonly pdfKeys: Pick<PdfKeysPort, 'webmailNameKey'>;
}

export function webmailServersJob({
  settings: localSettings,
  layout,
  models,
  ledger,
  keys,
  pdfKeys,
}: Ports): Job {
  /** The inputs that do not come from the event log, followed by the file that was last written. */
  let published: string | null = null;
  let publishedPosition: bigint | null = null;

  async function run(): Promise<void> {
    const currentPosition = models.position;
    const servers = models.webmail.servers();
    // No file is needed if no webmail server was ever configured.
    if (servers.length === 0 && !existsSync(layout.queueWebmail)) return;
    const spoolKey = readIfExists(layout.spoolPublicKey);
    const queuePublicKey = readIfExists(layout.queuePublicKey);
    if (!spoolKey || !queuePublicKey) return; // The keys are still being generated.
    const hosts = readTextIfExists(hostCertificatesPath(layout, 'webmail'));
    const isStandby = await ledger.status().then(
      ({ writable }) => !writable,
      () => true,
    );
    const inputsKey = `${Buffer.concat([spoolKey, queuePublicKey]).toString('base64')}${hosts}${isStandby}`;
    if (publishedPosition === models.position && published?.startsWith(inputsKey)) return;
    const settings = {
      ...buildSharedSettings(models, await pdfKeys.webmailNameKey({}), spoolKey),
      timeZone: resolveTimeZone(localSettings),
    };
    const routes = await Promise.all(servers.map((server) => toWebmailRoute(server, keys)));
    const file: WebmailFile = {
      v: 1,
      servers: routes,
      settings,
      needsUpgrade: needsUpgrade(models),
      isStandby,
      hosts: hosts === null ? undefined : parseHostCertificates(hosts),
    };
    const state = `${inputsKey}${JSON.stringify(file)}`;
    if (state !== published)
      replaceFile(
        layout.queueWebmail,
        Buffer.concat(new Sealer(queuePublicKey).sealAll(file, [])),
        FILE_MODE,
      );
    published = state;
    publishedPosition = currentPosition;
  }

  return { name: 'publish webmail servers', intervalMs: POLL_MS, run, runAtStart: true, detached: true };
}

function buildSharedSettings(models: ReadModels, nameKey: Uint8Array, spoolKey: Uint8Array): SharedSettings {
  const { webmail, users, pdf } = models;
  const { policy } = webmail;
  const domains = [...users.domains()].map(({ domain }) => domain).sort();
  // `look` names the domain whose branding the servers use by default.
  const brandingDomain = policy.look ?? domains[0] ?? '';
  const brandings = LANGUAGES.map((language) => {
    const { organisation, colour, logo, footer } = getDomainBranding(models, brandingDomain, language);
    // Older servers reject longer names and further fields.
    return [language, { organisation: organisation.slice(0, 300), colour, logo, footer }] as const;
  });
  return {
    v: 1,
    url: policy.url ?? '',
    looks: Object.fromEntries(brandings) as SharedSettings['looks'],
    sites: buildSites(models, new Set([brandingDomain, ...domains])),
    nameKey: toBase64Url(nameKey),
    spoolKey: toBase64Url(spoolKey),
    charactersMin: pdf.policy.chosenCharactersMin,
    secondFactor: policy.secondFactor,
    hasShortPasswords: true,
    offersCodes: usesEmailedCodes(models, domains),
    keepDays: policy.keepDays,
    filesMax: policy.filesMax,
    attachmentsBytesMax: policy.attachmentsMbMax * 1024 * 1024,
    domains,
    contact: buildContactSettings(models, domains),
    limits: sendingLimitsSchema.strip().parse(models.contact.settings),
  };
}

/** The reply to a visitor's message opens with an emailed code, whatever the rules say. */
function usesEmailedCodes(models: ReadModels, domains: readonly string[]): boolean {
  const { users, policy } = models;
  const organisations = new Set(domains.flatMap((domain) => users.findOrganisation(`x@${domain}`) ?? []));
  const actions = [...organisations]
    .flatMap((organisation) => policy.getEffective(organisation)?.book.rules ?? [])
    .filter(isEnforced)
    .flatMap(({ passes }) => passes.flatMap((pass) => pass.actions));
  return (
    actions.some((action) => getSignInMethods(action)?.includes('email')) ||
    buildContactSettings(models, domains) !== undefined
  );
}

function buildContactSettings(models: ReadModels, domains: readonly string[]): SharedSettings['contact'] {
  const pages = domains.flatMap((domain) => {
    const labels = models.contact.listMailboxes(domain).map(({ label }) => label);
    const host = labels.length > 0 && URL.parse(getWebmailUrl(models, domain) ?? '')?.hostname;
    return host ? [{ domain, host, labels }] : [];
  });
  const { uploadLinks } = models.contact.settings;
  return pages.length > 0 || uploadLinks ? { pages, uploadLinks } : undefined;
}

/** Groups the domains by template, so that a logo is sent only once. */
function buildSites(models: ReadModels, domains: Iterable<string>): Site[] {
  return [...Map.groupBy(domains, (domain) => getDomainTemplate(models, domain))].map(
    ([template, names]) => ({
      ...toSite(template),
      domains: names,
    }),
  );
}

/** Without a company name, the server uses the name of the domain. */
function toSite(template: TemplateRecord): Omit<Site, 'domains'> {
  const { company: organisation, webmailUrl: url, contact } = template;
  const getBranding = (language: Language) => toBranding(template, '{company}', language);
  const { colour, logo } = getBranding('en');
  const footers = Object.fromEntries(LANGUAGES.map((language) => [language, getBranding(language).footer]));
  return { organisation, colour, logo, url: url ?? undefined, contact, footers: footers as Site['footers'] };
}

/** Whether a setting is in use that older servers ignore. */
function needsUpgrade(models: ReadModels): boolean {
  const { uploadLinks, mailboxes } = models.contact.settings;
  const { senderControl, shortPasswords } = models.webmail.policy;
  const usesContactPage = uploadLinks || mailboxes.length > 0;
  const hasCustomUrl = [...models.pdf.templates()].some(([, { webmailUrl }]) => Boolean(webmailUrl));
  const hasSharedCertificate = models.sharedCertificates.hosts().some(({ server }) => server === 'webmail');
  return [usesContactPage, hasCustomUrl, hasSharedCertificate, senderControl, shortPasswords].includes(true);
}

async function toWebmailRoute(
  { name, host, port, fingerprint, secret, certificate, key }: NamedWebmailServer,
  keys: Pick<KeysPort, 'openToken'>,
): Promise<WebmailRoute> {
  const identity = { certificate, key: await openSecret(keys, key) };
  return { name, host, port, fingerprint, secret: await openSecret(keys, secret), identity };
}
