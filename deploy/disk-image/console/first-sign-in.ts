/**
 * Prepares a new gateway for its first sign-in: a certificate for the admin UI, and an initial password that must be
 * changed. The password is stored, and replaced when it expires, until somebody else sets one for `admin`. After that,
 * no password is ever generated or shown here again.
 */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import type { OperatorRow } from '#node/admin/features/access/operators/operators-service.ts';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { runGatewayCommand } from './gateway-command.ts';
import { RUN_FOLDER } from './status.ts';

const STATE_FILE = '/var/lib/sealgate-console/first-visit.json';
const STREAM = 'operator/admin';
const REASON = 'first boot of the disk image';
const CERTIFICATE_DAYS = '820'; // Apple systems accept at most 825.
const DAY_MS = 86_400_000;

/** `event` is the hash of the event that set the password. `over`: the initial password is no longer valid. */
type State =
  { stage: 'certificate' | 'password' | 'over' } | { stage: 'shown'; password: string; event: string };

const readState = (): State => JSON.parse(readTextIfExists(STATE_FILE) ?? '{"stage":"certificate"}') as State;
const writeState = (next: State): void => writeDurable(STATE_FILE, JSON.stringify(next));

/** The latest event that affects the validity of the `admin` password. */
async function findLatestPasswordEvent(): Promise<AuditRow | undefined> {
  const kinds = ['OperatorAdded', 'OperatorPasswordChanged', 'OperatorDisabled'];
  const rows = await runGatewayCommand<AuditRow[]>('audit', '--search', STREAM, '--all');
  return rows.find(({ stream, kind }) => stream === STREAM && kinds.includes(kind));
}

async function hasExpired({ atMs }: AuditRow): Promise<boolean> {
  if (Date.now() - atMs < DAY_MS) return false; // Saves a command while the first boot needs the CPU.
  const operators = await runGatewayCommand<OperatorRow[]>('operators', 'list');
  return (operators.find(({ id }) => id === 'admin')?.passwordExpiresAtMs ?? Infinity) <= Date.now();
}

/**
 * The certificate is self-signed. One from the gateway's own CA would be replaced when the wizard sets the host name
 * and CA, and the browser would lose the page halfway through.
 */
async function installCertificate(): Promise<void> {
  const certificate = `${RUN_FOLDER}/certificate.pem`;
  const key = `${RUN_FOLDER}/key.pem`;
  // Backdated by a day, because a new machine's clock may be hours fast.
  const notBefore = new Date(Date.now() - DAY_MS).toISOString().replace(/[-:T]|\.\d+/g, '');
  const extensions = [
    'subjectAltName=DNS:sealgate',
    'basicConstraints=critical,CA:FALSE',
    'extendedKeyUsage=serverAuth',
  ];
  try {
    execFileSync('openssl', [
      'req',
      '-quiet',
      '-x509',
      '-subj',
      '/CN=sealgate',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-noenc',
      '-not_before',
      notBefore,
      '-days',
      CERTIFICATE_DAYS,
      '-out',
      certificate,
      '-keyout',
      key,
      ...extensions.flatMap((extension) => ['-addext', extension]),
    ]);
    const options = ['--allow-name-mismatch', '--reason', REASON];
    await runGatewayCommand('system', 'upload-certificate', 'web', certificate, key, ...options);
  } finally {
    rmSync(key, { force: true });
  }
}

/**
 * Returns null once the initial password is no longer valid. Rejects while the gateway is not ready; the next call
 * resumes from there.
 */
export async function ensureFirstPassword(): Promise<string | null> {
  const state = readState();
  if (state.stage === 'over') return null;
  const event = await findLatestPasswordEvent();
  if (!event) throw new Error('the gateway has no operator yet');
  if (state.stage === 'shown' && event.hash === state.event) {
    if (!(await hasExpired(event))) return state.password;
    writeState({ stage: 'password' });
    return ensureFirstPassword();
  }
  // An event with our own reason means that the machine went down before the password was stored.
  const isInitialPassword = event.kind === 'OperatorAdded' || event.reason.startsWith(REASON);
  if (state.stage === 'shown' || !isInitialPassword) {
    writeState({ stage: 'over' });
    return null;
  }
  if (state.stage === 'certificate') {
    await installCertificate();
    writeState({ stage: 'password' });
    throw new Error('the admin UI is restarting with its new certificate');
  }
  const reset = ['operators', 'reset-password', 'admin', '--reason', REASON];
  const { password } = await runGatewayCommand<{ password: string }>(...reset);
  const created = await findLatestPasswordEvent();
  if (!created?.reason.startsWith(REASON)) throw new Error('somebody else has set a password');
  writeState({ stage: 'shown', password, event: created.hash });
  return password;
}
