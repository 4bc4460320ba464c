/** `sealgate discovery`: publishing our domain keys, and discovering those of partners. */
import { writeFileSync } from 'node:fs';
import { canonicalDomain } from '#domain/formats/address/address.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Output } from '#node/admin/client/api.ts';
import { arg, type Commands, command, flag, option, optionalReason, reason } from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { formatDate, indent, type Lines, table } from '../core/output.ts';
import { list, outputFile } from '../core/values.ts';

type State = Output<'discovery.state'>;
type Publication = State['published'][number];
type Statement = Pick<Publication, 'keys' | 'signingKey'>;

const domain = arg('DOMAIN');
const CHANNELS = { https: 'HTTPS', dnssec: 'DNSSEC' };
const TECHNOLOGIES = { smime: 'S/MIME', openpgp: 'OpenPGP' };
const FINDINGS = {
  current: 'the current statement',
  different: 'a statement other than the one in force',
  none: 'no DNS record',
  unvalidated: 'ignored: the zone is unsigned, or fetch.resolver is not a validating resolver',
  failed: 'failed: ',
};

const formatKeys = ({ keys }: Statement): string =>
  keys
    .map(({ technology, expiresAtMs, problem }) => {
      const until = expiresAtMs === null ? 'without expiry' : `until ${formatDate(expiresAtMs)}`;
      return `${TECHNOLOGIES[technology]} ${problem ?? until}`;
    })
    .join(', ') || 'withdrawn';

const formatFindings = (findings: Output<'discovery.check'>): Lines =>
  table(findings, { channel: (f) => CHANNELS[f.via], result: (f) => FINDINGS[f.status] + f.detail });

function formatSettings({ enabled, only, except }: State['settings']): string {
  if (!enabled) return 'off';
  return `on for ${only.join(', ') || 'all domains'}${except.length > 0 ? `, except ${except.join(', ')}` : ''}`;
}

const formatRecords = (publication: Publication, hasKeyServer: boolean): Lines => [
  `; ${publication.domain}: ${formatKeys(publication)}`,
  `; Signing key: ${publication.signingKey}`,
  '',
  `; For HTTPS. Partners fetch ${publication.url}`,
  !hasKeyServer &&
    '; The key server is off. Configure publish in sealgate.yaml, or serve the document yourself.',
  publication.httpsRecord,
  '',
  '; For a DNSSEC-signed zone, instead or in addition. Replace these records whenever the keys change.',
  publication.dnssecRecords,
];

const reviewCommand = (approve: boolean, summary: string) =>
  command({
    summary,
    args: { domain, signingKey: arg('SIGNING-KEY') },
    options: { reason },
    async run({ api, print }, input) {
      await api.discovery.review.mutate({ ...input, signingKey: input.signingKey.toLowerCase(), approve });
      print({ domain: input.domain, approve }, approve ? 'approved' : 'rejected');
    },
  });

export const commands: Commands = {
  'discovery list': command({
    summary: 'List published and discovered domain keys',
    supportsAt: true,
    async run({ api, print }) {
      const state = await api.discovery.state.query();
      const columns = { keys: formatKeys, 'signing key': (r: Statement) => r.signingKey };
      print(
        state,
        `discovery: ${formatSettings(state.settings)}`,
        '',
        'published:',
        indent('  ', table(state.published, { domain: (r) => r.domain, ...columns })),
        '',
        'discovered:',
        indent(
          '  ',
          table(state.discovered, {
            domain: (r) => (r.isCovered ? r.domain : `${r.domain} (not used)`),
            via: (r) => CHANNELS[r.via],
            ...columns,
          }),
        ),
        state.discovered.map(
          ({ domain, pending }) =>
            pending && [
              '',
              `${domain} has a new signing key (${formatKeys(pending)}). Verify it with the partner, then:`,
              `  sealgate discovery approve ${domain} ${pending.signingKey} --reason TEXT`,
            ],
        ),
      );
    },
  }),

  'discovery on': command({
    summary: "Discover and use the domain keys of recipients' domains",
    details: "An omitted list keeps its value; '' empties it. Write .example.org for subdomains.",
    options: {
      only: option(list('DOMAIN'), 'Only these domains; all if empty'),
      except: option(list('DOMAIN'), 'Not these domains'),
      reason,
    },
    async run({ api, print }, { only, except, reason }) {
      const before = (await api.discovery.state.query()).settings;
      const settings = { enabled: true, only: only ?? before.only, except: except ?? before.except };
      await api.discovery.configure.mutate({ settings, reason });
      print(settings, `discovery: ${formatSettings(settings)}`);
    },
  }),

  'discovery off': command({
    summary: 'Stop discovering domain keys, and stop using the discovered ones',
    options: { reason },
    async run({ api, print }, { reason }) {
      const settings = { ...(await api.discovery.state.query()).settings, enabled: false };
      await api.discovery.configure.mutate({ settings, reason });
      print(settings, 'discovery: off');
    },
  }),

  'discovery publish': command({
    summary: 'Publish the domain keys of one of your domains, and print the DNS records',
    details: 'Missing domain keys are created.',
    args: { domain },
    options: { newSigningKey: flag('Replace the key that signs the statement'), reason: optionalReason },
    async run({ api, print }, input) {
      const publication = await api.discovery.publish.mutate(input);
      print(publication, formatRecords(publication, (await api.discovery.state.query()).hasKeyServer));
    },
  }),

  'discovery records': command({
    summary: 'Print the DNS records of a published domain',
    args: { domain },
    options: { out: option(outputFile, 'Also write the HTTPS document, for another web server') },
    async run({ api, print }, { domain, out }) {
      const { published, hasKeyServer } = await api.discovery.state.query();
      const publication = published.find((entry) => entry.domain === canonicalDomain(domain));
      if (!publication) throw new CommandFailed('This domain has not published its keys.');
      if (out) writeFileSync(out, publication.document);
      print(publication, formatRecords(publication, hasKeyServer));
    },
  }),

  'discovery check': command({
    summary: "Look up one of your domains as a partner's gateway would",
    details: 'Exits with 1 unless the current statement is found, and nothing else.',
    args: { domain },
    async run({ api, print }, input) {
      const findings = await api.discovery.check.mutate(input);
      print(findings, formatFindings(findings));
      const hasStatus = (...statuses: string[]): boolean =>
        findings.some(({ status }) => statuses.includes(status));
      return hasStatus('current') && !hasStatus('different', 'failed');
    },
  }),

  'discovery withdraw': command({
    summary: 'Publish a statement that tells partners to stop using your domain keys',
    details: 'The keys still decrypt. Keep the DNS records, so that partners find the withdrawal.',
    args: { domain },
    options: { reason: optionalReason },
    async run({ api, print }, input) {
      const publication = await api.discovery.withdraw.mutate(input);
      print(publication, formatRecords(publication, (await api.discovery.state.query()).hasKeyServer));
    },
  }),

  'discovery lookup': command({
    summary: "Look up a partner's domain keys now, and record the result",
    details: 'Exits with 1 unless the statement in force is found.',
    args: { domain },
    options: { reason: optionalReason },
    async run({ api, print }, input) {
      const findings = await api.discovery.lookUp.mutate(input);
      const { discovered } = await api.discovery.state.query();
      const discoveredDomain = discovered.find((entry) => entry.domain === canonicalDomain(input.domain));
      print(
        findings,
        formatFindings(findings),
        discoveredDomain && ['', `in force: ${formatKeys(discoveredDomain)}`],
        discoveredDomain?.pending && `pending review: signing key ${discoveredDomain.pending.signingKey}`,
      );
      return findings.some(({ status }) => status === 'current');
    },
  }),

  'discovery approve': reviewCommand(
    true,
    "Accept a partner's new signing key, and the domain keys that it signed",
  ),
  'discovery reject': reviewCommand(
    false,
    "Reject a partner's new signing key, and keep the known domain keys",
  ),

  'discovery forget': command({
    summary: "Forget a partner's domain keys and signing key",
    details:
      'The next lookup counts as the first. If it finds nothing, your rules for recipients without a key apply.',
    args: { domain },
    options: { reason },
    run: mutate((api) => api.discovery.forget, 'forgotten'),
  }),
};
