/** Shows a quarantined message's routing fields and MIME structure on request, but never its content. */

import { DataList, Stack, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { MessageOutline } from '#ui/api/types.ts';
import { SubtleButton } from '#ui/components/buttons.tsx';
import { formatBytes } from '#ui/components/format.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, DataListEntry, Hint, LongText, RowTitle } from '#ui/components/text.tsx';

const INDENT_REM = 1;

export function QuarantineOutline({ holdId }: { holdId: string }) {
  const { t } = useTranslation();
  const [isExpanded, setExpanded] = useState(false);
  const query = useQuery(
    trpc.queue.outline.queryOptions(
      { holdId },
      { enabled: isExpanded, retry: false, staleTime: Number.POSITIVE_INFINITY },
    ),
  );
  return (
    <>
      <SubtleButton
        aria-expanded={isExpanded}
        style={{ alignSelf: 'flex-start' }}
        onClick={() => setExpanded(!isExpanded)}
      >
        {t(isExpanded ? 'outline.hide' : 'outline.show')}
      </SubtleButton>
      {isExpanded && <QueryResult query={query}>{(outline) => <Outline outline={outline} />}</QueryResult>}
    </>
  );
}

function Outline({ outline }: { outline: MessageOutline }) {
  const { t } = useTranslation();
  return (
    <Stack gap="sm">
      <Hint>{t('outline.lead')}</Hint>
      <DataList labelWidth={140}>
        {outline.fields.map(({ name, value }, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: fields can repeat and never change.
          <DataListEntry key={index} label={name}>
            {value}
          </DataListEntry>
        ))}
      </DataList>
      <RowTitle>{t('outline.parts')}</RowTitle>
      <ul className="sg-parts">
        {outline.parts.map((part, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: parts have no id and never change.
          <li key={index} style={{ paddingInlineStart: `${part.depth * INDENT_REM}rem` }}>
            <LongText>
              {part.name === '' ? part.type : `${part.name} (${part.type})`}
              <Text span size="xs" c="dimmed">
                {' '}
                {formatBytes(part.sizeBytes)}
                {part.protection &&
                  ` · ${t(`technology.${part.protection.technology}`)}, ${t(`outline.kind.${part.protection.kind}`)}`}
              </Text>
            </LongText>
          </li>
        ))}
      </ul>
      {outline.isCut && <BodyText>{t('outline.cut')}</BodyText>}
    </Stack>
  );
}
