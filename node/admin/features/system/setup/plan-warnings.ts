/** Finds what would be wrong with the configuration after the initial setup. */

import type { Answers } from '#domain/admin/setup/first-run.ts';
import {
  type ConfigurationFinding,
  type PlannedConfiguration,
  plannedFindings,
} from '#node/admin/features/monitoring/configuration/configuration-findings.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { createRowFinder } from '#node/mail/routing/mailer-table.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { findLoops } from './check-answers.ts';
import { DEFAULT_SETTINGS } from './default-answers.ts';
import { createFinding, type Finding } from './findings.ts';
import type { planWebmail } from './plan-webmail.ts';

export function findConfigurationWarnings(
  next: Settings,
  answers: Answers,
  domains: readonly string[],
): Finding[] {
  const { mailServer, inbound } = answers;
  const findRoute = createRowFinder(next.send.routes);
  const usesDefaultRoute = (domain: string): boolean =>
    (findRoute(`postmaster@${domain}`)?.domain ?? '*') === '*';
  const isCloud = mailServer && !('host' in mailServer);
  const unrouted = isCloud ? [] : domains.filter(usesDefaultRoute);
  const peers = mailServer && 'peers' in mailServer ? mailServer.peers : [];

  const findings = [...findLoops(answers, next)];
  if (next.hostname === DEFAULT_SETTINGS.hostname)
    findings.push(createFinding('example-name', next.hostname));
  if (domains.length === 0) findings.push(createFinding('no-domain'));
  if (unrouted.length > 0) findings.push(createFinding('no-mail-server', unrouted.join(', ')));
  if (next.receive.listeners.every(({ address }) => isLoopback(address)))
    findings.push(createFinding('not-listening'));
  for (const range of peers) if (range.endsWith('/0')) findings.push(createFinding('open-relay', range));
  if (inbound?.kind === 'internet') findings.push(createFinding('no-spam-filter'));
  return findings;
}

/** Runs the configuration check, without the problems that the setup already reports or is about to solve. */
export function findProblems(
  deps: ServiceDeps,
  { url, certificate }: Pick<ReturnType<typeof planWebmail>, 'url' | 'certificate'>,
  planned: PlannedConfiguration,
): ConfigurationFinding[] {
  return plannedFindings(deps, { ...planned, webmailUrl: url })
    .filter(({ code }) => code !== 'domain-no-route')
    .filter((problem) => !(certificate && isAboutCertificate(problem, certificate.name)));
}

const isAboutCertificate = ({ page, facts }: ConfigurationFinding, host: string): boolean =>
  page === '/system/certificates' && String(facts.name).includes(host);
