/** Finds personal numbers in health records, where an OID, a URI or the position of a field takes the place of a label. */
import type { NumberDetector } from './content-query.ts';
import type { NumberChecks } from './detector-forms.ts';
import type { Search, TextWindow } from './text-windows.ts';

interface IdentifierSystem {
  readonly detector: NumberDetector;
  readonly format: RegExp;
  /** Its OID, the end of its FHIR URI, and its assigning authority or identifier type in HL7 v2. */
  readonly names: RegExp;
}

const SYSTEMS: readonly IdentifierSystem[] = [
  {
    detector: 'us-ssn',
    format: /^\d{9}$/,
    names:
      /2\.16\.840\.1\.113883\.4\.1(?!\.?\d)|\/us-ssn\b|\^(?:US)?SS[AN]?\b|(?:HD\.1|CX\.5)(?:>|: )(?:US)?SS[AN]?\b/g,
  },
  {
    detector: 'nl-bsn',
    format: /^\d{9}$/,
    names: /2\.16\.840\.1\.113883\.2\.4\.6\.3(?!\.?\d)|\/bsn\b|NLMINBIZA|NNNLD/g,
  },
  {
    detector: 'uk-nhs',
    format: /^(?!(\d)\1{9})\d{10}$/,
    names:
      /2\.16\.840\.1\.113883\.2\.1\.(?:4\.1|3\.2\.4\.16\.53)(?!\.?\d)|\/(?:nhs|chi)-number(?![\w-])|\^NHS?\b|(?:HD\.1|CX\.5)(?:>|: )NHS?\b/g,
  },
  { detector: 'de-kvnr', format: /^[A-Z]\d{9}$/, names: /1\.2\.276\.0\.76\.4\.8(?!\.?\d)|\/kvid-10\b/g },
  { detector: 'ch-ahv', format: /^756\d{10}$/, names: /2\.16\.756\.5\.3[12](?!\.?\d)/g },
];

/** One pass instead of five for ordinary text. */
const MAY_NAME_SYSTEM = new RegExp(SYSTEMS.map(({ names }) => names.source).join('|'));

const VALUE = String.raw`([A-Z]?\d[\d .-]{6,14}\d)(?![\w.-])`;
/** In CDA and FHIR, as markup or as the XML reader writes it, and in the XML encoding of HL7 v2. */
const KEYED_VALUE = String.raw`(?:extension|value|CX\.1)\\?["']{0,2} ?[:=>]\s{0,9}\\?["']{0,2}${VALUE}`;
/** Anything but the start of another identifier. */
const SAME_IDENTIFIER = String.raw`(?:(?!root\b|system\b|[{}]|<id\b)[^^|])`;
/** FHIR also writes an identifier as `system|value`. */
const VALUE_AFTER = new RegExp(String.raw`^(?:\|${VALUE}|${SAME_IDENTIFIER}*?${KEYED_VALUE})`);
/** The second form is the CX data type of HL7 v2: `value^^^authority^type`. */
const VALUE_BEFORE = new RegExp(
  String.raw`^[^]*${KEYED_VALUE}${SAME_IDENTIFIER}*$|(?<![\w.-])${VALUE}\^[^|~\n]*$`,
);
/** The key of the system itself. */
const SYSTEM_KEY = /(?:root|system)\W{1,12}(?:value\W{1,4})?[\w:/.]{0,60}$/;
const IDENTIFIER_CHARS_MAX = 160;

/** Fields that name no system: PID-19 of HL7 v2, which every country uses for its own number, and the insurance number of xDT. */
const FIELDS: readonly (readonly [field: RegExp, candidates: readonly NumberDetector[]])[] = [
  [
    new RegExp(String.raw`PID(?:(?:\|[^|\n]{0,500}){18}\||\.19(?:>|: ))${VALUE}`, 'g'),
    SYSTEMS.map(({ detector }) => detector),
  ],
  [new RegExp(String.raw`31(?:05|19)(?<=\n[> ]{0,6}0\d{6})${VALUE}`, 'g'), ['de-kvnr', 'ch-ahv']],
];

export function createPatientIdSearch(
  detectors: readonly NumberDetector[],
  checks: NumberChecks,
  onFound: (detector: NumberDetector, value: string) => void,
): Search {
  const systems = SYSTEMS.filter(({ detector }) => detectors.includes(detector));
  function reportIfValid({ detector, format }: IdentifierSystem, match: RegExpExecArray | null): boolean {
    const value = (match?.[1] ?? match?.[2] ?? '').replace(/[ .-]/g, '');
    const isValid = format.test(value) && checks.isValid[detector](value);
    if (isValid) onFound(detector, value);
    return isValid;
  }
  function searchBesideNames(system: IdentifierSystem, { text, from, to }: TextWindow): void {
    const names = [...findMatches(system.names, text, from, to)];
    let previousEnd = 0;
    // No value lies beyond a neighbouring name, so each character is searched at most twice.
    for (const [i, { index: start, 0: name }] of names.entries()) {
      const end = start + name.length;
      const after = text.slice(end, Math.min(end + IDENTIFIER_CHARS_MAX, names[i + 1]?.index ?? Infinity));
      const before = text.slice(Math.max(previousEnd, start - IDENTIFIER_CHARS_MAX), start);
      if (!reportIfValid(system, VALUE_AFTER.exec(after)))
        reportIfValid(system, VALUE_BEFORE.exec(before.replace(SYSTEM_KEY, '')));
      previousEnd = end;
    }
  }
  function searchFields({ text, from, to }: TextWindow): void {
    for (const [field, candidates] of FIELDS)
      for (const match of findMatches(field, text, from, to))
        for (const system of systems)
          if (candidates.includes(system.detector) && reportIfValid(system, match)) break;
  }
  return (window) => {
    if (systems.length === 0) return;
    if (MAY_NAME_SYSTEM.test(window.text)) for (const system of systems) searchBesideNames(system, window);
    searchFields(window);
  };
}

function* findMatches(pattern: RegExp, text: string, from: number, to: number): Generator<RegExpExecArray> {
  pattern.lastIndex = from;
  for (let match = pattern.exec(text); match !== null && match.index < to; match = pattern.exec(text))
    yield match;
}
