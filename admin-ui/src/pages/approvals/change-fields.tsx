/** Shows the fields of a request. The server sends them as lines of text; see node/admin/server/api/change-text.ts. */
import { Box, Stack } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { formatDateTime } from '#ui/components/format.tsx';
import { Caption, LongText, StatusBadge } from '#ui/components/text.tsx';
import { translateRulePhrase } from './change-phrases.ts';

interface Line {
  /** `+` or `-` if the value is added or removed. */
  readonly mark: string;
  readonly depth: number;
  readonly label: string;
  readonly value: string;
}

const INDENT_PX = 12;

function parseLine(text: string): Line {
  const [, mark = '', indent = '', label = '', value = text] = /^(.) ( *)([^:]*): ?(.*)$/.exec(text) ?? [];
  return { mark, depth: indent.length / 2, label, value };
}

/** Consecutive values with the same label share it. `parts` are the fields within a value. */
function parseFields(change: string) {
  const fields: { label: string; values: (Line & { parts: Line[] })[] }[] = [];
  for (const line of change.split('\n').map(parseLine)) {
    const last = fields.at(-1);
    if (last && line.depth > 0) last.values.at(-1)?.parts.push(line);
    else if (last?.label === line.label) last.values.push({ ...line, parts: [] });
    else fields.push({ label: line.label, values: [{ ...line, parts: [] }] });
  }
  return fields;
}

const ISO_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/;

/** A text without a translation is data, such as a domain or a setting's name, and is shown as it is. */
function createTranslator(t: TFunction, isRuleChange: boolean) {
  const translatePhrase = isRuleChange ? translateRulePhrase(t) : (text: string) => text;
  const labels = new Map(Object.entries(t('changeLabel', { returnObjects: true }) as Record<string, string>));
  const values = new Map(Object.entries(t('changeValue', { returnObjects: true }) as Record<string, string>));
  return {
    label: (text: string): string =>
      translatePhrase(text)
        .split(' › ')
        .map((part) => labels.get(part) ?? part)
        .join(' › '),
    value: (text: string): string =>
      ISO_TIME.test(text) && !Number.isNaN(Date.parse(text))
        ? formatDateTime(Date.parse(text))
        : (values.get(text) ?? translatePhrase(text)),
  };
}

export function ChangeFields({ change, isRuleChange }: { change: string; isRuleChange: boolean }) {
  const { t } = useTranslation();
  const translate = createTranslator(t, isRuleChange);
  return (
    <Stack component="dl" gap="xs" my="xs">
      {parseFields(change).map(({ label, values }, fieldIndex) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a request never changes, and its lines can repeat.
        <div key={fieldIndex}>
          <dt>
            <Caption long>{translate.label(label)}</Caption>
          </dt>
          {values.map(({ mark, value, parts }, valueIndex) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: as above.
            <dd key={valueIndex} className="sg-change" data-mark={mark.trim() || undefined}>
              {mark === '-' && <StatusBadge tone="none">{t('approvals.oldValue')}</StatusBadge>}
              {mark === '+' && <StatusBadge tone="calm">{t('approvals.newValue')}</StatusBadge>}
              {value !== '' && <LongText>{translate.value(value)}</LongText>}
              {parts.map((part, index) => (
                // biome-ignore lint/suspicious/noArrayIndexKey: as above.
                <Box key={index} pl={(part.depth - 1) * INDENT_PX}>
                  <LongText>
                    <Box component="span" c="dimmed">
                      {translate.label(part.label)}:
                    </Box>{' '}
                    {translate.value(part.value)}
                  </LongText>
                </Box>
              ))}
            </dd>
          ))}
        </div>
      ))}
    </Stack>
  );
}
