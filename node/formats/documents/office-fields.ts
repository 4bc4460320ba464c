/** Finds the content controls, form fields and named properties in Office Open XML and OpenDocument. */
import { formatField, formatProperty } from './form-field.ts';
import { type Attributes, getAttribute } from './xml-parser.ts';

interface Field {
  readonly names: (string | undefined)[];
  readonly entries: string[];
  selected: number;
  value: string;
  isPlaceholder: boolean;
}

interface FieldOutput {
  /** The selected entry of a drop-down list, which is not in the text. */
  writeSelection(text: string): void;
  writeField(lines: string): void;
  writeProperty(lines: string): void;
}

/** Elements that enclose their value, and the attributes that name it. */
const ENCLOSING = new Map([
  ['sdt', []],
  ['fieldmark', ['name']],
  ['content-control', ['alias', 'tag']],
  ['text-input', ['description']],
  ['drop-down', ['name']],
  ['variable-set', ['name']],
  ['variable-input', ['name', 'description']],
]);
/** Elements with a `name`, and the attributes that may hold their value. */
const VALUE_ATTRIBUTES = new Map([
  ['docVar', ['val']],
  ['text', ['current-value', 'value']],
  ['textarea', ['current-value', 'value']],
  ['formatted-text', ['current-value', 'value']],
  ['combobox', ['current-value', 'value']],
  ['user-field-decl', ['string-value', 'value']],
]);
const NAME_ELEMENTS = new Set([
  'sdtPr/alias',
  'sdtPr/tag',
  'ffData/name',
  'ffData/statusText',
  'ffData/helpText',
]);
const PROPERTIES = new Set(['property', 'user-defined']);

export class FieldCollector {
  readonly #output: FieldOutput;
  /** The fields that are open, innermost last. */
  readonly #fields: Field[] = [];
  #propertyName: string | undefined;

  constructor(output: FieldOutput) {
    this.#output = output;
  }

  open(name: string, attributes: Attributes, parent: string): void {
    const get = (key: string): string | undefined => getAttribute(attributes, key);
    const boundary = name === 'fldChar' ? get('fldCharType') : undefined;
    if (ENCLOSING.has(name)) this.#beginField(ENCLOSING.get(name)!.map(get));
    else if (boundary === 'begin' || name === 'fieldmark-start') this.#beginField([get('name')]);
    else if (boundary === 'end' || name === 'fieldmark-end') this.#endField();
    else if (PROPERTIES.has(name)) this.#propertyName = get('name');
    else if (VALUE_ATTRIBUTES.has(name)) {
      const value = VALUE_ATTRIBUTES.get(name)!.map(get).find(Boolean);
      if (value) this.#output.writeProperty(formatProperty([get('name'), get('title')], value));
    } else if (name === 'param') this.#describeField(get('name') ?? '', get('value'));
    else if (this.#fields.length > 0) this.#describeField(`${parent}/${name}`, get('val'));
  }

  text(text: string): void {
    const field = this.#fields.at(-1);
    if (field) field.value += text;
  }

  /** `looseText` is the element's content outside paragraphs. Returns true if it was written. */
  close(name: string, looseText: string): boolean {
    const label = this.#propertyName;
    if (ENCLOSING.has(name)) this.#endField();
    if (PROPERTIES.has(name)) this.#propertyName = undefined;
    if (label !== undefined) this.#output.writeProperty(formatProperty([label], looseText));
    return label !== undefined;
  }

  #beginField(names: (string | undefined)[]): void {
    this.#fields.push({ names, entries: [], selected: -1, value: '', isPlaceholder: false });
  }

  #endField(): void {
    const field = this.#fields.pop();
    if (!field || field.isPlaceholder) return;
    const selection = field.value.trim() === '' ? (field.entries[Math.max(0, field.selected)] ?? '') : '';
    this.#output.writeSelection(selection);
    this.#output.writeField(formatField(field.names, selection || field.value));
  }

  #describeField(path: string, value = ''): void {
    const field = this.#fields.at(-1);
    if (!field) return;
    const isSelection =
      path === 'ddList/result' ||
      path === 'Dropdown_Selected' ||
      (path === 'ddList/default' && field.selected < 0);
    if (NAME_ELEMENTS.has(path)) field.names.push(value);
    else if (path === 'sdtPr/showingPlcHdr') field.isPlaceholder = !/^(?:0|false|off)$/.test(value);
    else if (path === 'ddList/listEntry' || path === 'Dropdown_ListEntry') field.entries.push(value);
    else if (isSelection) field.selected = Number(value);
  }
}
