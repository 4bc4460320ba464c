/** The declaration of a command. Parsing, help, shell completion, the man page and the CLI reference are all derived from it. */
import type { Api } from '#node/admin/client/api.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Lines } from './output.ts';

/** Ends the command with exit code 2. */
export class UsageError extends Error {}

export interface CommandContext {
  readonly layout: Layout;
  readonly settings: Settings;
  readonly api: Api;
  readonly json: boolean;
  /** Whether `--operator` was given. */
  readonly hasOperator: boolean;
  /** With `--at`: the point in time that `api` queries. */
  readonly asOfMs?: number;
  /** Prints the result: `value` with `--json`, otherwise the lines. */
  print(value: unknown, ...lines: Lines[]): void;
}

/** How the text of an argument or option becomes a value. A plain string stands for a placeholder whose text is passed through. */
export interface ValueType<Value> {
  readonly placeholder: string;
  /** Offered by shell completion. */
  readonly choices?: readonly string[];
  /** The typed number is multiplied by this, as from seconds to milliseconds. */
  readonly factor?: number;
  /** `label` names the parameter in error messages. */
  parse(text: string, label: string): Value;
}

export type RawValue = string | string[] | true | undefined;

/** A positional argument or an option. */
export interface Parameter<Value = unknown> {
  /** Null for an option that takes no value. */
  readonly type: ValueType<unknown> | null;
  readonly description: string;
  readonly isRequired?: boolean;
  readonly isVariadic?: boolean;
  readonly short?: string;
  read(raw: RawValue, label: string): Value;
}

type Parameters = Readonly<Record<string, Parameter>>;
export type Values<Declared> = {
  readonly [Key in keyof Declared]: Declared[Key] extends Parameter<infer Value> ? Value : never;
};

export interface Command<Args = Parameters, Options = Parameters> {
  /** One line, in the imperative. */
  readonly summary: string;
  readonly details?: string;
  readonly args?: Args;
  /** The key `dryRun` declares `--dry-run`. */
  readonly options?: Options;
  /** Arguments or options of which at least one is required. */
  readonly requiresOneOf?: readonly string[];
  /** Accepts the global `--at`. Only for commands that read nothing but the event log: files and sockets would show today's state. */
  readonly supportsAt?: boolean;
  /** Has nothing to do with this machine's gateway, so it works even if `sealgate.yaml` is invalid or unreadable. */
  readonly ignoresSettings?: boolean;
  /** Resolving to false sets exit code 1. Absent for the services that `node/main.ts` starts itself. */
  readonly run?: (
    context: CommandContext,
    input: NoInfer<Values<Args> & Values<Options>>,
  ) => Promise<boolean> | Promise<void>;
}

/** By full name, such as `users add`. */
export type Commands = Readonly<Record<string, Command>>;

/** Infers the type of `run`'s input from the declared arguments and options. */
export const command = <Args = unknown, Options = unknown>(declaration: Command<Args, Options>): Command =>
  declaration as unknown as Command;

type TypeSpec = string | ValueType<unknown>;
type ParsedValue<Spec> = Spec extends ValueType<infer Value> ? Value : string;

/** An option that takes a value. `fallback` is parsed like a value from the command line. */
export function option<Spec extends TypeSpec>(
  spec: Spec,
  description: string,
): Parameter<ParsedValue<Spec> | undefined>;
export function option<Spec extends TypeSpec>(
  spec: Spec,
  description: string,
  fallback: string,
): Parameter<ParsedValue<Spec>>;
export function option(spec: TypeSpec, description: string, fallback?: string): Parameter {
  const type: ValueType<unknown> =
    typeof spec === 'string' ? { placeholder: spec, parse: (text) => text } : spec;
  return {
    type,
    description: fallback ? `${description} (default: ${fallback})` : description,
    read(raw = fallback, label) {
      if (Array.isArray(raw)) return raw.map((text) => type.parse(text, label));
      return typeof raw === 'string' ? type.parse(raw, label) : undefined;
    },
  };
}

export const required = <Spec extends TypeSpec>(spec: Spec, description: string) =>
  ({ ...option(spec, description), isRequired: true }) as Parameter<ParsedValue<Spec>>;

export const flag = (description: string): Parameter<boolean> => ({
  type: null,
  description,
  read: (raw) => raw === true,
});

export const arg = <Spec extends TypeSpec>(spec: Spec) => required(spec, '');
export const optionalArg = <Spec extends TypeSpec>(spec: Spec) => option(spec, '');
export const optionalVariadicArg = (placeholder: string) =>
  ({ ...option(placeholder, ''), isRequired: false, isVariadic: true }) as Parameter<unknown> as Parameter<
    string[]
  >;
export const variadicArg = (placeholder: string): Parameter<string[]> => ({
  ...optionalVariadicArg(placeholder),
  isRequired: true,
});

/** For an option that is required only in some uses of a command. */
export function requireOption<Value>(value: Value | undefined, name: string): Value {
  if (value === undefined || value === '') throw new UsageError(`--${name} is required`);
  return value;
}

const REASON = 'Reason, recorded in the audit log';
export const reason = required('TEXT', REASON);
export const optionalReason = option('TEXT', REASON, '');
/** The command enforces the condition, with `requireOption`. */
export const reasonRequired = (condition: string) => option('TEXT', `${REASON}; required ${condition}`, '');
export const dryRun = flag('Show what would happen, without changing anything');
export const dryRunOptions = { dryRun, reason: reasonRequired('unless --dry-run is given') };
export const search = option('TEXT', 'Show only entries that contain this text', '');

/** Accepted by every command that has a `run`. */
export const GLOBAL_OPTIONS = {
  config: option('FILE', 'Settings file (default: $SEALGATE_CONFIG, or ./sealgate.yaml)'),
  data: option('DIR', 'Data directory of the gateway'),
  json: flag('Print the result as JSON'),
  at: option('TIME|POSITION', 'Show the state at an earlier point, where the command supports it'),
  operator: option('NAME', 'Act as this operator, as four-eyes approval requires'),
  operatorPasswordFile: option('FILE', "File that contains the operator's password"),
  operatorCode: option('CODE', "The operator's two-factor or recovery code"),
};

export const optionName = (key: string): string =>
  key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

/** For the services that `node/main.ts` starts itself. */
export const serviceOptions = { config: GLOBAL_OPTIONS.config, data: GLOBAL_OPTIONS.data };
