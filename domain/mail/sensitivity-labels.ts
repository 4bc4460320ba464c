/**
 * Sensitivity labels as Microsoft 365 writes them into a mail. Pure.
 *
 * Outlook and Exchange Online keep all of them in one field, one label for each organisation that gave one:
 *
 *   msip_labels: MSIP_Label_<GUID>_Enabled=True; MSIP_Label_<GUID>_Name=Confidential; MSIP_Label_<GUID>_SiteId=…
 *
 * Some programs write a field for each of these properties instead, or as well: `msip_label_<GUID>_name: Confidential`.
 */
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import type { Header } from '#domain/formats/mime/header.ts';
import type { SensitivityLabel } from '#domain/policy/facts.ts';

const LABELS_MAX = 50; // Each organisation on the way of a mail adds one.
const PROPERTY = /^msip_label_([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})_(\w+)$/i;

/** Those in force. One whose `Enabled` is missing counts: a label protects more often than it frees. */
export function sensitivityLabels(header: Header): SensitivityLabel[] {
  const labels = new Map<string, { name: string; enabled: string[] }>();
  for (const [property, value] of propertiesIn(header)) {
    const [, guid, key] = PROPERTY.exec(property) ?? [];
    if (guid === undefined || key === undefined) continue;
    const known = labels.get(guid.toLowerCase());
    if (!known && labels.size >= LABELS_MAX) continue;
    const label = known ?? { name: '', enabled: [] };
    labels.set(guid.toLowerCase(), label);
    if (key.toLowerCase() === 'name' && value !== '') label.name = value;
    if (key.toLowerCase() === 'enabled') label.enabled.push(value.toLowerCase());
  }
  return [...labels]
    .filter(([, { enabled }]) => enabled.length === 0 || enabled.some((value) => value !== 'false'))
    .map(([guid, { name }]) => ({ guid, name }));
}

function* propertiesIn({ fields }: Header): Generator<readonly [string, string]> {
  for (const { key, value } of fields) {
    if (key === 'msip_labels') {
      for (const part of decodeEncodedWords(value).split(';')) {
        const equals = part.indexOf('=');
        if (equals !== -1) yield [part.slice(0, equals).trim(), oneLine(part.slice(equals + 1))];
      }
    } else if (key.startsWith('msip_label_')) yield [key, oneLine(decodeEncodedWords(value))];
  }
}

/** A long name is folded. */
const oneLine = (text: string): string => text.replace(/\s+/g, ' ').trim();
