/** Finds the planned ports that cannot be opened, and those that a firewall or a proxy must forward. */

import type { Answers } from '#domain/admin/setup/first-run.ts';
import { findPortClashes } from '#node/platform/config/listening-ports.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { checkPort } from './check-port.ts';
import { HTTP_PORT, HTTPS_PORT, type Ports, SMTP_PORT } from './default-answers.ts';
import { createFinding, type Finding } from './findings.ts';

export async function findBlockedPorts(running: Settings, next: Settings): Promise<Finding[]> {
  const listeners = [
    ...next.receive.listeners,
    next.web.crl,
    next.webmail?.builtIn ? next.webmail : undefined,
  ].filter((listener) => listener !== undefined);
  const [clash] = findPortClashes(next);
  if (clash) return [createFinding('port-twice', String(clash.port))];
  const findings = await Promise.all(listeners.map(({ address, port }) => checkPort(running, address, port)));
  return findings.filter(({ tone }) => tone === 'bad');
}

export function findForwardedPorts(
  next: Settings,
  answers: Answers,
  webmailUrl: string | null,
  ports: Ports,
): Finding[] {
  const isProxied = answers.webmail?.kind === 'proxy';
  const checkForwarding = (publicPort: number, port: number): Finding[] =>
    publicPort === port ? [] : [createFinding('forward-port', String(publicPort), String(port))];
  const checkPublicUrl = (url: string, standardPort: number, port: number): Finding[] =>
    isProxied
      ? [createFinding('proxy-target', url, String(port))]
      : checkForwarding(Number(new URL(url).port || standardPort), port);

  const findings: Finding[] = [];
  const outside = next.receive.listeners.find(({ zone }) => zone === 'outside');
  if (outside && answers.inbound?.kind === 'internet')
    findings.push(...checkForwarding(SMTP_PORT, outside.port));
  if (next.webmail?.builtIn && webmailUrl !== null)
    findings.push(...checkPublicUrl(webmailUrl, HTTPS_PORT, next.webmail.port));
  if (next.web.crl && next.ca.crlUrl)
    findings.push(...checkPublicUrl(next.ca.crlUrl, HTTP_PORT, next.web.crl.port));
  if (answers.webmail?.kind === 'acme') findings.push(...checkForwarding(HTTP_PORT, ports.http));
  return [...new Map(findings.map((finding) => [finding.text, finding])).values()];
}
