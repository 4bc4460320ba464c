/** Derives a verdict from the action, symbols and groups in rspamd's response. */
import { z } from 'zod';
import { classifyFinding } from './findings.ts';
import type { ScanResponse, ScanVerdict } from './port.ts';

/** Just below the default `task_timeout`, at which rspamd drops its unfinished checks without saying so. */
const TASK_SECONDS_MAX = 7.9;
/** Any other action, including one that the operator has defined, marks spam. */
const NEUTRAL_ACTIONS = ['no action', 'greylist', 'soft reject'];
/** Such as CLAM_VIRUS, mailcow's VIRUS_FOUND, and JUST_EICAR from the module's sample configuration. */
const ANTIVIRUS_SYMBOL = /(?:^|_)(?:VIRUS|EICAR)(?:_FOUND)?$/;
/** What rspamd appends to a scanner's symbol for its other results. */
const RESULT_SUFFIX = /_(?:FAIL|ENCRYPTED|MACRO)$/;
/** The prefixes of the antivirus module's results that are not viruses, whatever their symbol is called. */
const NOT_A_VIRUS =
  /^(?:File is encrypted: |Limits Exceeded: |failed to scan and retransmits|unhandled response)/;
const UNNAMED_FINDING: ScanVerdict = { kind: 'infected', virus: "reported by rspamd's antivirus module" };

const resultSchema = z.object({
  action: z.string(),
  time_real: z.number().default(0),
  is_skipped: z.boolean().optional(),
  symbols: z.record(z.string(), z.object({ options: z.array(z.string()).optional() })).default({}),
  groups: z.record(z.string(), z.unknown()).default({}),
});

/** Throws if the response is malformed or reports a failure. */
export function parseRspamdResult(text: string, virusSymbols: readonly string[]): ScanResponse {
  const { data: result } = resultSchema.safeParse(JSON.parse(text));
  if (!result) throw new Error('the response is malformed');
  return {
    ...toVerdict(result, virusSymbols),
    ...(!NEUTRAL_ACTIONS.includes(result.action) && { isSpam: true }),
  };
}

function toSymbolVerdicts(symbol: string, options: readonly string[], isVirusSymbol: boolean): ScanVerdict[] {
  const texts = options.length > 0 ? options : [symbol];
  return texts
    .filter((text) => isVirusSymbol || NOT_A_VIRUS.test(text) || classifyFinding(text).kind === 'unscannable')
    .map((text) => {
      // rspamd reports ClamAV's limits as a failure, but another attempt would end the same way.
      if (text.startsWith('Limits Exceeded')) return { kind: 'unscannable', cause: 'too-large' };
      if (symbol.endsWith('_ENCRYPTED') || text.startsWith('File is encrypted'))
        return { kind: 'unscannable', cause: 'encrypted' };
      const isFailure = symbol.endsWith('_FAIL') || NOT_A_VIRUS.test(text);
      return isFailure ? { kind: 'failed', detail: `${symbol}: ${text}` } : classifyFinding(text);
    });
}

function toVerdict(
  { action, is_skipped, symbols, groups, time_real }: z.infer<typeof resultSchema>,
  virusSymbols: readonly string[],
): ScanVerdict {
  const isVirusSymbol = (symbol: string): boolean =>
    [symbol, symbol.replace(RESULT_SUFFIX, '')].some(
      (name) => ANTIVIRUS_SYMBOL.test(name) || virusSymbols.includes(name),
    );
  // The group is listed even if `patterns` has renamed the module's symbol, or a composite has replaced it.
  const hasResult = ['antivirus', ...virusSymbols].some((name) => Object.hasOwn(groups, name));
  const verdicts = Object.entries(symbols)
    .filter(([symbol]) => hasResult || isVirusSymbol(symbol))
    .flatMap(([symbol, { options = [] }]) => toSymbolVerdicts(symbol, options, isVirusSymbol(symbol)));
  if (hasResult && verdicts.length === 0) return UNNAMED_FINDING;
  const findVerdict = (kind: ScanVerdict['kind']) => verdicts.find((verdict) => verdict.kind === kind);
  const infected = findVerdict('infected');
  if (infected) return infected;
  const failed = findVerdict('failed');
  if (failed?.kind === 'failed') throw new Error(failed.detail);
  if (action === 'soft reject') throw new Error('rspamd deferred the message');
  // It also skips checks after an early verdict, such as GTUBE.
  const unscanned: ScanVerdict | undefined = is_skipped
    ? { kind: 'unscannable', cause: 'skipped' }
    : findVerdict('unscannable');
  if (unscanned?.kind === 'unscannable') return { ...unscanned, ...(hasResult && { mayHideVirus: true }) };
  const namesTestFile = Object.values(symbols).some(({ options = [] }) => /eicar/i.test(options.join()));
  return {
    kind: 'clean',
    ...(time_real > TASK_SECONDS_MAX && { isUnchecked: true }),
    ...(namesTestFile && { namesTestFile }),
  };
}
