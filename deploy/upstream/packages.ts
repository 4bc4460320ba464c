/** Compares the direct and indirect npm dependencies with the registry. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageName, readLockfile } from '../debian/lockfile.ts';
import { type Finding, type Result, runCheck } from './findings.ts';
import { HELD_PACKAGES } from './held-packages.ts';
import { RUNTIME_PACKAGES } from './runtime.ts';
import { fetchPublishedVersions, runNpm, type Sources } from './sources.ts';
import { compareWithNewest, findNewest, isInLine } from './versions.ts';

const MANIFESTS = ['package.json', 'admin-ui/package.json'];

function readDirectDependencies(manifest: string): [string, string][] {
  const { dependencies, optionalDependencies, devDependencies } = JSON.parse(readFileSync(manifest, 'utf8'));
  return Object.entries<string>({ ...dependencies, ...optionalDependencies, ...devDependencies }).filter(
    ([name]) => !RUNTIME_PACKAGES.includes(name),
  );
}

async function checkDirect(sources: Sources, name: string, specifier: string): Promise<Result> {
  const [, publishedName = name, pinned = specifier] = /^npm:(.+)@(.+)$/.exec(specifier) ?? [];
  const { versions, latest } = await fetchPublishedVersions(sources, publishedName);
  const hold = HELD_PACKAGES[name];
  if (!hold || !isInLine(pinned, hold.line) || pinned === latest) return compareWithNewest(pinned, latest);
  const withinLine = compareWithNewest(pinned, findNewest(versions, hold.line));
  if (withinLine.status !== 'current') return withinLine;
  return { status: 'held', detail: `${pinned}, not ${latest}: ${hold.reason}` };
}

function readLockedPackages(project: string): Set<string> {
  const entries = Object.entries(readLockfile(project));
  return new Set(entries.map(([folder, { version }]) => `${packageName(folder)} ${version}`));
}

/** Updates a copy of the lockfile. */
async function checkIndirect(sources: Sources): Promise<Result> {
  const copy = join(sources.scratch, 'project');
  for (const file of [...MANIFESTS, 'package-lock.json', '.npmrc']) cpSync(file, join(copy, file));
  await runNpm(sources, 'update', `--prefix=${copy}`, '--package-lock-only');
  const replaced = readLockedPackages('.').difference(readLockedPackages(copy));
  return replaced.size === 0
    ? { status: 'current', detail: 'the newest that their dependents allow' }
    : { status: 'outdated', detail: ['`npm update` would replace', ...replaced].join('\n') };
}

export async function checkPackages(sources: Sources): Promise<Finding[]> {
  const direct: Finding[] = [];
  for (const [name, specifier] of MANIFESTS.flatMap(readDirectDependencies))
    direct.push(await runCheck(name, () => checkDirect(sources, name, specifier)));
  const findings = direct.filter(({ status }) => status !== 'current');
  const current = direct.length - findings.length;
  if (current > 0)
    findings.push({
      subject: 'direct dependencies',
      status: 'current',
      detail: `${current} of ${direct.length}`,
    });
  return [...findings, await runCheck('indirect dependencies', () => checkIndirect(sources))];
}
