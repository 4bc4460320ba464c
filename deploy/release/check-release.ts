/**
 * Decides whether a folder of build results is a release: one commit, no uncommitted changes, and every file as its
 * build left it. This catches mistakes. It cannot expose a compromised build machine, which writes the provenance too.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SUMS_FILE, sha256File, statementPath } from '../debian/provenance.ts';

/** The message is for the maintainer, one problem per line. */
export class ReleaseError extends Error {}

export interface Release {
  readonly version: string;
  readonly commit: string;
  readonly files: readonly string[];
  /** The text of SHA256SUMS that was checked. */
  readonly sums: string;
}

interface Resource {
  readonly name: string;
  readonly digest: { readonly sha256?: string; readonly gitCommit?: string };
}

/** The parts of a provenance statement that matter here. */
interface Statement {
  readonly subject: readonly Resource[];
  readonly predicate: {
    readonly buildDefinition: {
      readonly externalParameters: {
        readonly version: string;
        readonly uncommittedChanges: boolean;
        readonly trial?: boolean;
        readonly quick?: boolean;
        readonly scriptsSha256?: string;
      };
      readonly resolvedDependencies: readonly Resource[];
    };
  };
}

/** By file name. */
type Hashes = ReadonlyMap<string, string>;

const SUMS_LINE = /^([0-9a-f]{64}) {2}(\w[\w.+~-]*)$/;

function throwIfAny(problems: readonly string[]): void {
  if (problems.length > 0) throw new ReleaseError(problems.join('\n'));
}

function parseSums(sums: string): Hashes {
  const hashes = new Map<string, string>();
  for (const [index, line] of sums.replace(/\n$/, '').split('\n').entries()) {
    const [, hash, name] = SUMS_LINE.exec(line) ?? [];
    if (!hash || !name) throw new ReleaseError(`${SUMS_FILE}:${index + 1}: not a hash and a file name`);
    if (hashes.has(name)) throw new ReleaseError(`${SUMS_FILE}:${index + 1}: ${name} is listed twice`);
    hashes.set(name, hash);
  }
  return hashes;
}

function findFileProblems(folder: string, hashes: Hashes): string[] {
  const changed = [...hashes].flatMap(([name, hash]) => {
    if (!existsSync(join(folder, name))) return `${name}: no such file`;
    return sha256File(join(folder, name)) === hash ? [] : `${name}: does not match ${SUMS_FILE}`;
  });
  const unlisted = readdirSync(folder).filter((name) => /^sealgate[-_]\d/.test(name) && !hashes.has(name));
  return [...changed, ...unlisted.map((name) => `${name}: not listed in ${SUMS_FILE}`)];
}

function readBuild(folder: string, file: string, hashes: Hashes, allowTrial: boolean) {
  const { subject, predicate } = JSON.parse(readFileSync(join(folder, file), 'utf8')) as Statement;
  const { externalParameters: parameters, resolvedDependencies: inputs } = predicate.buildDefinition;
  const name = subject[0]?.name;
  const differs = ({ name, digest }: Resource): boolean => hashes.get(name) !== digest.sha256;
  const problems = [
    ...subject
      .filter(differs)
      .map((result) => `${result.name}: missing, or not the file that ${file} describes`),
    ...inputs
      .filter((input) => input.name.endsWith('.deb') && differs(input))
      .map((input) => `${name}: built from a package that is not in this release (${input.name})`),
    ...(parameters.uncommittedChanges ? [`${name}: built with uncommitted changes`] : []),
    ...(parameters.trial && !allowTrial
      ? [`${name}: built with --trial, which skips the checks of a release`]
      : []),
    ...(parameters.quick ? [`${name}: built with --quick, which is for tests`] : []),
    ...(parameters.scriptsSha256 ? [`${name}: built with --commit, which is for tests`] : []),
  ];
  return {
    name,
    version: parameters.version,
    commit: inputs.find((input) => input.name === 'sealgate')?.digest.gitCommit ?? '',
    files: [file, ...subject.map((result) => result.name)],
    problems,
  };
}

/** Throws `ReleaseError`. */
export function checkRelease(folder: string, { allowTrial = false } = {}): Release {
  const sumsFile = join(folder, SUMS_FILE);
  if (!existsSync(sumsFile)) throw new ReleaseError(`${sumsFile}: no such file; build the release first`);
  const sums = readFileSync(sumsFile, 'utf8');
  const hashes = parseSums(sums);
  throwIfAny(findFileProblems(folder, hashes));

  const files = [...hashes.keys()];
  const statements = files.filter((name) => name.endsWith(statementPath('')));
  const builds = statements.map((file) => readBuild(folder, file, hashes, allowTrial));
  const described = new Set(builds.flatMap((build) => build.files));
  const isMixed = new Set(builds.map(({ version, commit }) => `${version} ${commit}`)).size > 1;
  const origins = builds.map(
    ({ name, version, commit }) => `  ${name}: version ${version}, commit ${commit}`,
  );
  throwIfAny([
    ...builds.flatMap((build) => build.problems),
    ...files.filter((name) => !described.has(name)).map((name) => `${name}: has no provenance`),
    ...(isMixed ? ['The files come from different commits or versions:', ...origins] : []),
  ]);
  const { version, commit } = builds[0]!;
  return { version, commit, files, sums };
}
