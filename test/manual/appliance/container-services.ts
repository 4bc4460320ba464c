/**
 * Runs the services of the compose file with Podman and runc, in a separate store. Each key of a service must either
 * map to `podman run` options or be listed here as untested; any other key is an error.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { ContainerNetwork } from './container-network.ts';

export const COMPOSE_FILE = 'deploy/container/compose.yaml';
/** The test reaches the containers by their addresses, and starts them itself. */
const UNTESTED_KEYS = ['ports', 'profiles', 'restart'];
/** Podman's defaults are above what many machines allow. */
const LIMITS = ['--ulimit=nofile=16384:16384', '--ulimit=nproc=16384:16384'];

interface Service {
  readonly image: string;
  readonly pull_policy: string;
  readonly read_only: boolean;
  readonly cap_drop: string[];
  readonly security_opt: string[];
  readonly sysctls: Record<string, string>;
  readonly environment: Record<string, string>;
  readonly volumes: string[];
  readonly stop_grace_period: string;
  readonly healthcheck: { test: string[] };
}

export interface Ended {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Uses the defaults that apply without a `.env` file. */
export function composeServices(): Record<string, Service> {
  const text = readFileSync(COMPOSE_FILE, 'utf8').replaceAll(/\$\{\w+:-([^}]*)\}/g, '$1');
  return parse(text, { merge: true }).services;
}

function getOptions(service: Service): string[] {
  const { image, pull_policy, read_only, cap_drop, security_opt, sysctls, environment, volumes, ...rest } =
    service;
  const { stop_grace_period, healthcheck, ...others } = rest;
  assert.deepEqual(
    Object.keys(others).filter((key) => !UNTESTED_KEYS.includes(key)),
    [],
  );
  const pairs = (option: string, all: Record<string, string>): string[] =>
    Object.entries(all).map(([name, value]) => `--${option}=${name}=${value}`);
  return [
    `--pull=${pull_policy}`,
    `--read-only=${read_only}`,
    '--read-only-tmpfs=false', // Like Docker, provide no /tmp or /run.
    ...cap_drop.map((capability) => `--cap-drop=${capability}`),
    ...security_opt.map((option) => `--security-opt=${option.replace(':', '=')}`),
    ...pairs('sysctl', sysctls),
    ...pairs('env', environment),
    ...volumes.map((volume) => `--volume=${volume}`),
    `--stop-timeout=${60 * Number(/^(\d+)m$/.exec(stop_grace_period)?.[1])}`,
    `--health-cmd=${healthcheck.test.slice(1).join(' ')}`,
    '--health-interval=disable', // The health check timer needs systemd, so the test runs the check itself.
    image,
  ];
}

export function containerServices(network: ContainerNetwork) {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-pod-'));
  const store = ['root', 'runroot', 'tmpdir'].map((name) => `--${name}=${join(folder, name)}`);
  const runtimeOptions = [...store, '--runtime=runc', '--cgroup-manager=cgroupfs', '--events-backend=none'];
  const services = composeServices();
  const names = Object.keys(services).map((name) => `--add-host=${name}:${network.host(name).address}`);
  const attempt = (words: readonly string[], input = ''): Ended =>
    spawnSync('podman', [...runtimeOptions, ...words], {
      input,
      cwd: folder,
      encoding: 'utf8',
      maxBuffer: 2 ** 26,
    });
  function podman(...words: string[]): string {
    const { status, stdout, stderr } = attempt(words);
    assert.equal(status, 0, `podman ${words.join(' ')}: ${stdout}${stderr}`);
    return stdout.trim();
  }
  const runWords = (name: string): string[] => [
    ...LIMITS,
    ...names,
    '--log-driver=k8s-file',
    `--network=ns:${network.host(name).path}`,
    ...getOptions(services[name]!),
  ];
  return {
    podman,
    /** Imports the image from an OCI layout under the name that the services use. */
    take(layout: string, tag: string): void {
      symlinkSync(layout, join(folder, 'layout')); // Podman derives an image name from the path, and most paths are not valid names.
      podman('tag', podman('pull', '--quiet', `oci:layout:${tag}`), Object.values(services)[0]!.image);
    },
    /** Creates a new container on the service's existing volume. */
    up: (name: string): string => podman('run', '--detach', '--replace', `--name=${name}`, ...runWords(name)),
    /** Like `docker compose run --rm`. */
    runOnce: (name: string, ...command: string[]): Ended =>
      attempt(['run', '--rm', ...runWords(name), ...command]),
    /** `command` runs in the container's shell. */
    attempt: (name: string, command: string, input = ''): Ended =>
      attempt(['exec', '--interactive', name, 'sh', '-c', command], input),
    exec: (name: string, command: string): string => podman('exec', name, 'sh', '-c', command),
    isHealthy: (name: string): boolean => attempt(['healthcheck', 'run', name]).status === 0,
    /** Standard output only. */
    logs: (name: string): string => attempt(['logs', name]).stdout,
    /** Returns its exit code. */
    stop(name: string): number {
      podman('stop', name);
      return Number(podman('inspect', '--type=container', '--format={{.State.ExitCode}}', name));
    },
    remove(): void {
      podman('rm', '--all', '--force', '--time=0');
      spawnSync('umount', ['--lazy', join(folder, 'root/overlay')]); // Podman may leave it mounted and busy.
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
