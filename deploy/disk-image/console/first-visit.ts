/**
 * Prepares a new gateway for its first visitor: a certificate for the admin page, and a password that must be changed at the first
 * sign-in. The password is kept until the log has another one for `admin`. After that none is ever made or shown here again.
 */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { gatewayCommand } from './gateway-command.ts';
import { RUN_FOLDER } from './situation.ts';

const FILE = '/var/lib/sealgate-console/first-visit.json';
const STREAM = 'operator/admin';
const REASON = 'first boot of the disk image';
const CERTIFICATE_DAYS = '820'; // Apple's systems take at most 825.
const DAY_MS = 86_400_000;

/** `event`: the hash of the event that has set the password. */
type Kept =
  | { stage: 'certificate' | 'password' | 'over' }
  | { stage: 'shown'; password: string; event: string };

const kept = (): Kept => JSON.parse(readTextIfExists(FILE) ?? '{"stage":"certificate"}') as Kept;
const keep = (next: Kept): void => writeDurable(FILE, JSON.stringify(next));

/** The newest event that decides whether a password of `admin` is valid. */
async function newestEvent(): Promise<AuditRow | undefined> {
  const kinds = ['OperatorAdded', 'OperatorPasswordChanged', 'OperatorDisabled'];
  const rows = await gatewayCommand<AuditRow[]>('audit', '--search', STREAM, '--all');
  return rows.find(({ stream, kind }) => stream === STREAM && kinds.includes(kind));
}

/**
 * Self-signed. One of the gateway's own authority would be replaced when the wizard sets host name and authority, and the browser
 * would drop the page in the middle of it.
 */
async function giveCertificate(): Promise<void> {
  const [certificate, key] = [`${RUN_FOLDER}/certificate.pem`, `${RUN_FOLDER}/key.pem`];
  // Since yesterday: the clock of a new machine may be hours ahead.
  const since = new Date(Date.now() - DAY_MS).toISOString().replace(/[-:T]|\.\d+/g, '');
  const extensions = [
    'subjectAltName=DNS:sealgate',
    'basicConstraints=critical,CA:FALSE',
    'extendedKeyUsage=serverAuth',
  ];
  try {
    execFileSync('openssl', [
      ...[
        'req',
        '-quiet',
        '-x509',
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:P-256',
        '-noenc',
        '-subj',
        '/CN=sealgate',
      ],
      ...['-not_before', since, '-days', CERTIFICATE_DAYS, '-out', certificate, '-keyout', key],
      ...extensions.flatMap((one) => ['-addext', one]),
    ]);
    await gatewayCommand('system', 'upload', 'web', certificate, key, '--other-name', '--reason', REASON);
  } finally {
    rmSync(key, { force: true });
  }
}

/** Null: it is not valid any more. Rejects while the gateway is not ready; the next call goes on from there. */
export async function firstPassword(): Promise<string | null> {
  const now = kept();
  if (now.stage === 'over') return null;
  const event = await newestEvent();
  if (!event) throw new Error('the gateway has no operator yet');
  if (now.stage === 'shown' && event.hash === now.event) return now.password;
  // Its own reason: the machine went off before it had kept the password.
  const isUntouched = event.kind === 'OperatorAdded' || event.reason.startsWith(REASON);
  if (now.stage === 'shown' || !isUntouched) {
    keep({ stage: 'over' });
    return null;
  }
  if (now.stage === 'certificate') {
    await giveCertificate();
    keep({ stage: 'password' });
    throw new Error('the admin page restarts with its certificate');
  }
  const { password } = await gatewayCommand<{ password: string }>(
    'operators',
    'reset-password',
    'admin',
    '--reason',
    REASON,
  );
  const created = await newestEvent();
  if (!created?.reason.startsWith(REASON)) throw new Error('somebody else has set a password');
  keep({ stage: 'shown', password, event: created.hash });
  return password;
}
