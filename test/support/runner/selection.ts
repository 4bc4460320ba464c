/** Turns the runner's command line into the files and checks to run. */
import { type ParseArgsOptionsConfig, parseArgs } from 'node:util';
import { readDurations, splitByDuration } from './durations.ts';
import type { PackageName } from './packages.ts';
import { ciFiles, findSuite, SUITES, testFiles } from './suites.ts';

export const USAGE = `Usage: npm test -- [OPTION…] [PATH…]

Without arguments, runs the unit tests, the static checks and the smoke test.

  PATH…                      only the test files that start with one of these paths
  --test-name-pattern REGEX  only the tests with a matching name
  --suite NAME               one suite: unit, smoke, integration, system or cluster
  --shard I/N                the Ith of N equally long parts of the selected files
  --ci                       the files listed in .ci/tests
  --all                      the static checks and all suites
  --resume                   skip the files that have passed at this commit
  --save-durations           copy the durations of earlier runs to test/durations.tsv
  --check                    only the static checks
  --watch                    rerun the unit tests that a change affects
  --coverage                 measure the coverage of the unit tests`;

const flag = { type: 'boolean' } as const;
const OPTIONS = {
  'test-name-pattern': { type: 'string' },
  suite: { type: 'string' },
  shard: { type: 'string' },
  ci: flag,
  all: flag,
  resume: flag,
  'save-durations': flag,
  check: flag,
  watch: flag,
  coverage: flag,
  help: { ...flag, short: 'h' },
} as const satisfies ParseArgsOptionsConfig;

export interface Selection {
  readonly mode: 'run' | 'watch' | 'coverage' | 'save-durations' | 'help';
  readonly files: readonly string[];
  readonly namePattern: string | undefined;
  /** The user has named paths or tests. */
  readonly isPartial: boolean;
  readonly resumes: boolean;
  readonly withChecks: boolean;
  /** The packages that the suites of these files need. */
  readonly packages: readonly PackageName[];
  /** False for a few files, which need only a few of them. */
  readonly installsPackages: boolean;
}

function parse(args: string[]) {
  try {
    return parseArgs({ args, options: OPTIONS, allowPositionals: true });
  } catch (error) {
    throw new Error(`${(error as Error).message.split('. ')[0]}\n\n${USAGE}`);
  }
}

function selectShard(files: readonly string[], shard: string | undefined): readonly string[] {
  if (shard === undefined) return files;
  const [index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(shard)?.slice(1).map(Number) ?? [];
  if (index < 1 || index > count) throw new Error(`Invalid shard: ${shard}. Example: --shard 2/3`);
  return splitByDuration(files, count, readDurations())[index - 1];
}

/** Throws an error with a message for the user. */
export function select(args: string[]): Selection {
  const { values: options, positionals } = parse(args);
  const mode =
    (['help', 'watch', 'coverage', 'save-durations'] as const).find((name) => options[name]) ?? 'run';
  const suite = mode === 'watch' || mode === 'coverage' ? 'unit' : options.suite;

  function defaultPaths(): string[] {
    if (options.check || options.help || mode === 'save-durations') return [];
    if (suite) return [`test/${suite}/`];
    if (options.ci) return ciFiles();
    return options.all ? ['test/'] : ['test/unit/', 'test/smoke/'];
  }
  const paths = positionals.length > 0 ? positionals : defaultPaths();
  const files = selectShard(testFiles(paths), options.shard);
  const outside = suite && files.find((file) => !file.startsWith(`test/${suite}/`));
  if (outside) throw new Error(`${outside} is not in the ${suite} suite. Use: npm test -- ${outside}`);

  const namePattern = options['test-name-pattern'];
  const isPartial = positionals.length > 0 || namePattern !== undefined;
  return {
    mode,
    files,
    namePattern,
    isPartial,
    resumes: options.resume ?? false,
    withChecks: options.check ?? !(isPartial || suite || options.ci),
    packages: [...new Set(files.map(findSuite))].flatMap(({ packages }) => packages),
    installsPackages:
      options.ci ?? SUITES.some(({ folder }) => paths.some((path) => folder.startsWith(path))),
  };
}
