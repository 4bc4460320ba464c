/** A real S3 server that checks signatures: `rclone serve s3` on loopback over a scratch folder, with TLS from a private CA. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { S3Access } from '#node/admin/backup/stores/s3-store.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { type TlsServerFiles, tlsServerFiles } from '#test/support/tls-server-files.ts';

const START_MS = 60_000;

/** Where the test runner installs it, or the machine's own. */
const program = [resolve('.build/rclone/bin/rclone'), 'rclone'].find((candidate) =>
  String(spawnSync(candidate, ['serve', 's3', '--help']).stdout).includes('--auth-key'),
);

/** For `skip`. */
export const NO_S3_SERVER =
  program === undefined &&
  'no S3 server: put rclone 1.66 or later into the search path, or install micromamba and run npm run test:integration';

export interface S3Server {
  /** With a bucket and a prefix. */
  readonly access: S3Access;
  /** Where the objects under that prefix are stored. Read-only: the server does not see changes there. */
  readonly folder: string;
  readonly tls: TlsServerFiles;
  stop(): Promise<void>;
}

export async function s3Server(): Promise<S3Server> {
  const home = mkdtempSync(join(tmpdir(), 'sealgate-s3-'));
  const root = join(home, 'buckets');
  mkdirSync(join(root, 'bucket'), { recursive: true });
  const port = await freePort();
  const accessKeyId = 'AKIASEALGATETEST';
  const secretKey = 'canary/s3+secret/0f6b1c77d2e94a58';
  const words = [
    'serve',
    's3',
    root,
    '--addr',
    `127.0.0.1:${port}`,
    '--auth-key',
    `${accessKeyId},${secretKey}`,
  ];
  const own = ['--config', join(home, 'rclone.conf'), '--cache-dir', join(home, 'cache')];
  const tls = tlsServerFiles(home);
  const server = spawn(program ?? '', [...words, ...own, '--cert', tls.chain, '--key', tls.key], {
    stdio: 'ignore',
  });
  const gone = once(server, 'exit');
  process.once('exit', () => server.kill('SIGKILL')); // A test file may be killed before its last hook.
  await until(
    () => isListening({ host: '127.0.0.1', port }),
    START_MS,
    () => 'rclone does not answer',
  );
  return {
    access: {
      url: `https://127.0.0.1:${port}/bucket/mail/gateways`,
      region: 'eu-central-1',
      accessKeyId,
      secretKey,
      trust: readFileSync(tls.root, 'utf8'),
      allowPrivate: ['127.0.0.1/32'],
    },
    tls,
    folder: join(root, 'bucket', 'mail', 'gateways'),
    async stop() {
      server.kill('SIGKILL');
      await gone;
      rmSync(home, { recursive: true, force: true });
    },
  };
}
