/** Fills in the defaults for optional answers: the ports, the CA's name and the CRL URL. */

import { createSocket } from 'node:dgram';
import { type Answers, answersSchema, type PartialAnswers } from '#domain/admin/setup/first-run.ts';
import type { Language } from '#domain/kernel/language.ts';
import { valueAt, valueProblem } from '#domain/kernel/text/yaml-errors.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { isExampleUrl } from '#node/pki/ca/example-names.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';

export const DEFAULT_SETTINGS = settingsSchema.parse({});

export const SMTP_PORT = 25;
export const HTTP_PORT = 80;
export const HTTPS_PORT = 443;
export const WEBMAIL_PORT = 8445;

/** The local ports for what the Internet expects on ports 25, 80 and 443. */
export interface Ports {
  readonly smtp: number;
  readonly http: number;
  readonly https: number;
}

const STANDARD_PORTS: Ports = { smtp: SMTP_PORT, http: HTTP_PORT, https: HTTPS_PORT };
const UNPRIVILEGED_PORTS: Ports = { smtp: 2526, http: 8088, https: WEBMAIL_PORT };
const INSIDE_PORT = 2525;
const ALL_ADDRESSES = '0.0.0.0';

/** Probes with UDP, which needs the same privilege as TCP but does not disturb a mail server on this machine. */
function canBindPrivilegedPorts(): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    socket.once('error', ({ code }: NodeJS.ErrnoException) => socket.close(() => resolve(code !== 'EACCES')));
    socket.bind(SMTP_PORT, '127.0.0.1', () => socket.close(() => resolve(true)));
  });
}

/** Avoids ports 80 and 443 behind a reverse proxy, which may be listening on them on this machine. */
export async function defaultPorts({ webmail }: PartialAnswers): Promise<Ports> {
  const ports = (await canBindPrivilegedPorts()) ? STANDARD_PORTS : UNPRIVILEGED_PORTS;
  return webmail?.kind === 'proxy' ? { ...UNPRIVILEGED_PORTS, smtp: ports.smtp } : ports;
}

/** A production gateway keeps its listeners. */
export function defaultListenAnswer(
  { tryOut: isDemo, receive }: Settings,
  ports: Ports,
): NonNullable<Answers['listen']> {
  const inside = receive.listeners.find(({ zone }) => zone === 'inside');
  const outside = isDemo ? undefined : receive.listeners.find(({ zone }) => zone === 'outside');
  return {
    address: outside?.address ?? ALL_ADDRESSES,
    insidePort: inside?.port ?? INSIDE_PORT,
    outsidePort: outside?.port ?? ports.smtp,
  };
}

/**
 * The listeners on whose address a production gateway serves the CRL of a new CA. As in demo mode, only `inbound` opens a
 * port. Null if the key server already serves the CRL.
 */
export function findKeptListeners({ inbound }: Answers, settings: Settings, ports: Ports): Answers['listen'] {
  if (!inbound || settings.publish?.httpPort !== undefined) return null;
  const listen = defaultListenAnswer(settings, ports);
  return isLoopback(listen.address) ? { ...listen, address: ALL_ADDRESSES } : listen;
}

/** A production gateway keeps a CRL URL that its settings name. */
function defaultCaAnswer({ organisation, hostname }: PartialAnswers, settings: Settings) {
  const { country, crlUrl } = settings.ca;
  const keepsCrlUrl = !settings.tryOut && crlUrl !== undefined && !isExampleUrl(crlUrl);
  return {
    kind: 'own',
    organization: organisation?.name,
    country: organisation?.country ?? country,
    crlUrl: keepsCrlUrl ? crlUrl : `http://${(hostname ?? settings.hostname).toLowerCase()}/crl/internal.crl`,
  } as const;
}

/** `inbound` implies the listeners, and `organisation` the CA. Without them, an omitted answer changes nothing. */
export function withDefaults(answers: Answers, settings: Settings, ports: Ports): Answers {
  const { organisation, inbound } = answers;
  const completed = { ...answers };
  if (inbound && settings.tryOut) completed.listen ??= defaultListenAnswer(settings, ports);
  if (organisation)
    completed.authority ??= { ...defaultCaAnswer(answers, settings), organization: organisation.name };
  return completed;
}

/** Fills in what a section leaves out. `saved` are the earlier answers, and `language` is the gateway's current one. */
export async function completeSections(
  given: PartialAnswers,
  saved: Answers,
  settings: Settings,
  language: Language,
): Promise<Answers> {
  const { organisation, listen, authority } = given;
  const all = { ...saved, ...given };
  const completed = {
    ...given,
    ...(organisation && {
      organisation: { language: saved.organisation?.language ?? language, ...organisation },
    }),
    ...(listen && { listen: { ...defaultListenAnswer(settings, await defaultPorts(all)), ...listen } }),
    ...(authority?.kind === 'own' && { authority: { ...defaultCaAnswer(all, settings), ...authority } }),
  };
  const parsed = answersSchema.safeParse(completed);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.map(
    (issue) => `${issue.path.join('.')}: ${valueProblem(issue, valueAt(completed, issue.path))}`,
  );
  throw new AdminRefusal('malformed', quotedText(problems.join('; ')));
}
