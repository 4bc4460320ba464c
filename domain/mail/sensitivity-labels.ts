/** Reads the Microsoft 365 sensitivity labels from a message's header. */
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import type { Header } from '#domain/formats/mime/header.ts';
import type { SensitivityLabel } from '#domain/policy/facts.ts';

const LABELS_MAX = 50; // Each organisation that handles a message adds one.
const PROPERTY = /^msip_label_([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})_(\w+)$/i;

/**
 * The active Microsoft 365 sensitivity labels of a message. A label without `Enabled` counts as active, because labels
 * restrict more often than they permit.
 *
 * Outlook and Exchange Online put all labels in one field, one for each organisation that applied one:
 *
 *   msip_labels: MSIP_Label_<GUID>_Enabled=True; MSIP_Label_<GUID>_Name=Confidential; MSIP_Label_<GUID>_SiteId=…
 *
 * Some programs write a field per property instead, or in addition: `msip_label_<GUID>_name: Confidential`.
 */
export function sensitivityLabels(header: Header): SensitivityLabel[] {
  const labels = new Map<string, { name: string; enabled: string[] }>();
  for (const [property, value] of labelProperties(header)) {
    const [, guid, key] = PROPERTY.exec(property) ?? [];
    if (guid === undefined || key === undefined) continue;
    const existing = labels.get(guid.toLowerCase());
    if (!existing && labels.size >= LABELS_MAX) continue;
    const label = existing ?? { name: '', enabled: [] };
    labels.set(guid.toLowerCase(), label);
    if (key.toLowerCase() === 'name' && value !== '') label.name = value;
    if (key.toLowerCase() === 'enabled') label.enabled.push(value.toLowerCase());
  }
  return [...labels]
    .filter(([, { enabled }]) => enabled.length === 0 || enabled.some((value) => value !== 'false'))
    .map(([guid, { name }]) => ({ guid, name }));
}

function* labelProperties({ fields }: Header): Generator<readonly [string, string]> {
  for (const { key, value } of fields) {
    if (key === 'msip_labels') {
      for (const part of decodeEncodedWords(value).split(';')) {
        const equals = part.indexOf('=');
        if (equals !== -1) yield [part.slice(0, equals).trim(), toSingleLine(part.slice(equals + 1))];
      }
    } else if (key.startsWith('msip_label_')) yield [key, toSingleLine(decodeEncodedWords(value))];
  }
}

/** A long name may be folded. */
const toSingleLine = (text: string): string => text.replace(/\s+/g, ' ').trim();
