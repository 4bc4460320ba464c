/**
 * Interprets the subset of PowerShell that our scripts use, with a third-party grammar (tree-sitter-powershell).
 *
 * PowerShell itself is not available on the project's machines. This is our reading of its rules, so it shows that the
 * steps of a script fit together, not that PowerShell accepts it. Anything unsupported is an error.
 */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { Language, type Node, Parser } from 'web-tree-sitter';

export type Value = string | number | boolean | null | Value[] | { readonly [name: string]: Value };

export interface Session {
  /** The switches passed to the script. */
  readonly switches: readonly string[];
  readonly whatIf?: boolean;
  /** Runs a command that is not built into PowerShell, and returns its output objects. */
  call(command: string, parameters: Readonly<Record<string, Value>>): Value[];
}

export interface ScriptResult {
  readonly output: Value[];
  readonly warnings: string[];
  /** What `ShouldProcess` was asked about. */
  readonly acts: string[];
  readonly error: string | null;
}

class Thrown extends Error {}
class Returned extends Error {}

await Parser.init();
const grammar = createRequire(import.meta.url).resolve('tree-sitter-powershell/tree-sitter-powershell.wasm');
const parser = new Parser();
parser.setLanguage(await Language.load(grammar));

/** Unwraps grammar nodes that have a single child. */
function inner(node: Node): Node {
  const [only] = node.children;
  return node.childCount === 1 && only?.isNamed ? inner(only) : node;
}

const namedChildren = (node: Node): Node[] => node.namedChildren.map((child) => inner(child!));

function parseScript(source: string): Node {
  const root = parser.parse(source)!.rootNode;
  assert.equal(root.hasError, false, `not PowerShell: ${source.slice(0, 200)}`);
  return root;
}

/** The value of an expression without commands. */
export const evaluateExpression = (source: string): Value =>
  new Runner({ switches: [], call: () => assert.fail() }).value(inner(parseScript(source)));

export function runPowerShell(source: string, session: Session): ScriptResult {
  const runner = new Runner(session);
  let error: string | null = null;
  const root = parseScript(source);
  try {
    for (const child of root.namedChildren) {
      if (child!.type === 'statement_list') runner.block(child!);
      else assert.match(child!.type, /^(comment|param_block)$/);
    }
  } catch (problem) {
    if (problem instanceof Thrown) error = problem.message;
    else if (!(problem instanceof Returned)) throw problem;
  }
  return { output: runner.output, warnings: runner.warnings, acts: runner.acts, error };
}

const toArray = (value: Value): Value[] => (Array.isArray(value) ? value : value === null ? [] : [value]);
/** The value that an assignment takes from a pipeline's output. */
const unwrap = (values: Value[]): Value => (values.length > 1 ? values : (values[0] ?? null));
const isTrue = (value: Value): boolean =>
  Array.isArray(value) ? value.length > 1 || isTrue(value[0] ?? null) : Boolean(value);
const text = (value: Value): string =>
  value === true ? 'True' : value === false ? 'False' : value === null ? '' : toArray(value).join(' ');
const equal = (a: Value, b: Value): boolean =>
  a === null || b === null ? a === b : text(a).toLowerCase() === text(b).toLowerCase();

class Runner {
  readonly output: Value[] = [];
  readonly warnings: string[] = [];
  readonly acts: string[] = [];
  private readonly session: Session;
  private readonly variables = new Map<string, Value>();

  constructor(session: Session) {
    this.session = session;
    for (const [name, value] of [
      ['true', true],
      ['false', false],
      ['null', null],
      ['whatifpreference', session.whatIf ?? false],
      ...['SwitchOn', 'SwitchOff', 'Finish'].map((name) => [name, session.switches.includes(name)] as const),
    ] as const)
      this.variables.set(name.toLowerCase(), value);
  }

  block(list: Node): void {
    for (const child of list.namedChildren) this.statement(inner(child!));
  }

  private statement(node: Node): void {
    const parts = namedChildren(node);
    switch (node.type) {
      case 'comment':
        return;
      case 'statement_list':
      case 'statement_block':
        for (const part of parts) this.statement(part);
        return;
      case 'assignment_expression':
        this.variables.set(variableName(parts[0]!), this.value(parts[2]!));
        return;
      case 'if_statement': {
        const chosen = this.branch(parts);
        if (chosen) this.statement(chosen);
        return;
      }
      case 'foreach_statement':
        for (const item of toArray(this.value(parts[1]!))) {
          this.variables.set(variableName(parts[0]!), item);
          this.statement(parts[2]!);
        }
        return;
      case 'flow_control_statement':
        if (node.text.startsWith('throw')) throw new Thrown(text(this.value(parts[0]!)));
        assert.equal(node.text, 'return');
        throw new Returned();
      default:
        this.output.push(...this.pipeline(node));
    }
  }

  private branch([condition, then, ...others]: readonly Node[]): Node | undefined {
    if (isTrue(this.value(condition!))) return then;
    for (const other of others) {
      const [first, second] = namedChildren(other);
      if (other.type !== 'elseif_clause') return first ?? other;
      if (isTrue(this.value(first!))) return second;
    }
    return undefined;
  }

  /** The objects that the pipeline outputs. */
  private pipeline(node: Node): Value[] {
    if (node.type === 'pipeline_chain') {
      return namedChildren(node).reduce<Value[]>((input, part) => this.stage(part, input), []);
    }
    return this.stage(node, []);
  }

  private stage(node: Node, input: Value[]): Value[] {
    if (node.type !== 'command' && node.type !== 'command_name') return toArray(this.value(node));
    const [name, elements] = node.type === 'command' ? namedChildren(node) : [node];
    const command = name!.text;
    const words = elements
      ? elements.type === 'command_elements'
        ? namedChildren(elements)
        : [elements]
      : [];
    const args = words.filter(({ type }) => type !== 'command_argument_sep');
    switch (command) {
      case 'Out-Null':
        return [];
      case 'Where-Object':
        return input.filter((item) => {
          this.variables.set('_', item);
          return isTrue(this.value(inner(args[0]!.namedChildren[0]!)));
        });
      case 'Select-Object':
        assert.equal(args[0]!.text, '-ExpandProperty');
        return input.flatMap((item) => toArray(member(item, args[1]!.text)));
      case 'Write-Output':
        return [this.value(args[0]!)];
      case 'Write-Warning':
        this.warnings.push(text(this.value(args[0]!)));
        return [];
      default:
        return this.session.call(command, this.parameters(args));
    }
  }

  private parameters(args: readonly Node[]): Record<string, Value> {
    const parameters: Record<string, Value> = {};
    for (let at = 0; at < args.length; at++) {
      const word = args[at]!;
      if (word.text.startsWith('@') && word.type === 'variable') {
        Object.assign(parameters, this.variables.get(word.text.slice(1).toLowerCase()));
        continue;
      }
      assert.equal(word.type, 'command_parameter', `a value without a name: ${word.text}`);
      at++;
      parameters[word.text.slice(1)] = this.value(args[at]!);
    }
    return parameters;
  }

  value(node: Node): Value {
    const parts = namedChildren(node);
    const [first, second, third] = parts;
    switch (node.type) {
      case 'verbatim_string_characters':
        return node.text.slice(1, -1).replaceAll("''", "'");
      case 'generic_token':
        return node.text;
      case 'decimal_integer_literal':
        return Number(node.text);
      case 'variable': {
        const name = variableName(node);
        assert.ok(this.variables.has(name), `$${name} is not set`);
        return this.variables.get(name)!;
      }
      case 'parenthesized_expression':
        return unwrap(this.pipeline(first!));
      case 'array_expression':
        return parts.flatMap((part) => this.pipeline(part));
      case 'array_literal_expression':
        return parts.map((part) => this.value(part));
      case 'hash_literal_expression':
        return Object.fromEntries(
          (first!.type === 'hash_entry' ? [first!] : namedChildren(first!)).map((entry) => {
            const [key, value] = namedChildren(entry);
            return [key!.text, this.value(value!)];
          }),
        );
      case 'cast_expression': {
        const value = this.value(second!);
        return first!.text === '[char]' ? String.fromCharCode(Number(value)) : text(value);
      }
      case 'member_access':
        return member(this.value(first!), second!.text);
      case 'element_access':
        return toArray(this.value(first!))[Number(this.value(second!))] ?? null;
      case 'invokation_expression':
        return this.invoked(first!, second!.text, third!);
      case 'expression_with_unary_operator':
        assert.match(node.text, /^-not /);
        return !isTrue(this.value(first!));
      case 'logical_expression':
        return node.children[1]!.text === '-or'
          ? isTrue(this.value(first!)) || isTrue(this.value(second!))
          : isTrue(this.value(first!)) && isTrue(this.value(second!));
      case 'additive_expression':
        return sum(this.value(first!), node.children[1]!.text, this.value(second!));
      case 'comparison_expression':
        return compare(this.value(first!), second!.text, this.value(third!));
      default:
        return unwrap(this.pipelineOnly(node));
    }
  }

  private pipelineOnly(node: Node): Value[] {
    assert.match(node.type, /^(pipeline_chain|command|command_name)$/, `${node.type}: ${node.text}`);
    return this.pipeline(node);
  }

  private invoked(target: Node, method: string, list: Node): Value {
    const args = namedChildren(list).flatMap((part) =>
      part.type === 'argument_expression_list' ? namedChildren(part) : [part],
    );
    const values = args.map((part) => this.value(part));
    if (target.text === '$PSCmdlet') {
      assert.equal(method, 'ShouldProcess');
      this.acts.push(values.map(text).join(': '));
      return !this.session.whatIf;
    }
    const on = text(this.value(target));
    if (method === 'StartsWith') return on.startsWith(text(values[0]!));
    assert.equal(method, 'Substring');
    return on.slice(Number(values[0]));
  }
}

const variableName = (variable: Node): string => variable.text.replace(/^[$@]/, '').toLowerCase();

function member(value: Value, name: string): Value {
  if (name === 'Count') return toArray(value).length;
  if (name === 'Length') return text(value).length;
  assert.ok(value !== null && typeof value === 'object' && !Array.isArray(value), `${name} of nothing`);
  return value[name] ?? null;
}

function sum(a: Value, sign: string, b: Value): Value {
  if (sign === '-') return Number(a) - Number(b);
  if (Array.isArray(a)) return [...a, ...toArray(b)];
  return typeof a === 'number' ? a + Number(b) : text(a) + text(b);
}

function compare(a: Value, operator: string, b: Value): Value {
  switch (operator) {
    case '-eq':
      return equal(a, b);
    case '-ne':
      return !equal(a, b);
    case '-gt':
      return Number(a) > Number(b);
    case '-lt':
      return Number(a) < Number(b);
    case '-contains':
      return toArray(a).some((item) => equal(item, b));
    case '-notcontains':
      return !toArray(a).some((item) => equal(item, b));
    case '-join':
      return toArray(a).map(text).join(text(b));
    case '-split':
      return text(a).split(new RegExp(text(b)));
    default:
      return assert.fail(`unknown operator ${operator}`);
  }
}
