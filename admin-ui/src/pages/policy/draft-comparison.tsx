/** Shows how the draft would have changed the decisions for recent messages, most serious changes first. */

import { Group, List, Loader, Stack } from '@mantine/core';
import { type UseQueryResult, useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { errorText } from '#ui/api/error-text.ts';
import { previewKey, trpc } from '#ui/api/query-client.ts';
import { resultText } from '#ui/api/reasons.ts';
import type { DraftComparison as Comparison } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { formatDateTime, formatNumber } from '#ui/components/format.tsx';
import { Card } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText, Hint, StatusBadge, type Tone } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { usePolicyScope } from './editor/policy-context.ts';

const COUNTS = ['100', '1000', '10000'] as const;
const DAYS = ['1', '7', '30', '90'] as const;
type ComparedGroup = Comparison['groups'][number];
const TONES: Readonly<Partial<Record<ComparedGroup['effect'], Tone>>> = {
  'in-clear': 'bad',
  'back-to-sender': 'warn',
  held: 'warn',
  deleted: 'warn',
};

const DEFAULT_RANGE = { count: '1000', days: '90' };

/** `version` is that of the saved draft. */
export function useComparison(version: number, { count, days } = DEFAULT_RANGE) {
  const scope = usePolicyScope();
  return useQuery({
    queryKey: previewKey(trpc.decisions.compare, scope, version, count, days),
    queryFn: () => api.decisions.compare.mutate({ ...scope, mailsMax: Number(count), days: Number(days) }),
    enabled: useCan()('decisions.compare'),
    refetchOnWindowFocus: false, // Every gateway evaluates its recent messages again.
    gcTime: 0,
  });
}

export const losesProtection = ({ lost, groups }: Comparison): boolean =>
  lost.encryption + lost.signature + lost.scan > 0 || groups.some(({ effect }) => effect === 'in-clear');

export function DraftComparison({ version }: { version: number }) {
  const { t } = useTranslation();
  const form = useForm(DEFAULT_RANGE);
  const query = useComparison(version, form.values);
  if (!query.isEnabled) return null;
  return (
    <Card title={t('compare.title')}>
      <BodyText>{t('compare.lead')}</BodyText>
      <Group gap="sm">
        <SelectField label={t('compare.mails')} data={COUNTS} {...form.field('count')} />
        <SelectField label={t('compare.days')} data={DAYS} {...form.field('days')} />
      </Group>
      <ComparisonResult query={query} />
    </Card>
  );
}

export function ComparisonResult({ query }: { query: UseQueryResult<Comparison> }) {
  const { t } = useTranslation();
  const placeholder = query.isLoading ? (
    <Group gap="xs">
      <Loader size="xs" aria-hidden />
      <Hint>{t('compare.running')}</Hint>
    </Group>
  ) : (
    <Notice tone="warn" title={t('compare.failed')}>
      {query.error ? errorText(query.error, t) : t('error.forbidden')}
    </Notice>
  );
  return (
    <Stack gap="sm" aria-live="polite">
      {query.data ? <Findings comparison={query.data} /> : placeholder}
    </Stack>
  );
}

const GROUPS_SHOWN = 3; // So that the warnings stay in view in the dialog.

/** Translation keys for the server's markers of data that was not recorded with a message. */
const UNKNOWN_REASON_KEYS: Readonly<Record<string, string>> = {
  '*': 'compare.older',
  '*content': 'compare.notSearched',
  '*tls': 'compare.tlsNotLookedUp',
  '*correspondents': 'compare.notChecked',
  '*people': 'compare.notAsked',
};

const unknownReasonKey = (field: string): string =>
  UNKNOWN_REASON_KEYS[field] ?? (field.includes('@') ? 'compare.person' : 'compare.unknown');

function Findings({ comparison }: { comparison: Comparison }) {
  const { t } = useTranslation();
  const {
    mails: messageCount,
    recipients,
    sinceMs,
    changed,
    lost,
    groups,
    unknown,
    silent: unreachable,
  } = comparison;
  const groupElements = groups.map((group) => (
    <ChangedGroup key={JSON.stringify([group.effect, group.loses, group.from, group.to])} group={group} />
  ));
  const hiddenCount = groups.reduce((remaining, group) => remaining - group.recipients, changed);
  return (
    <>
      {(['encryption', 'signature', 'scan'] as const).map(
        (loss) =>
          lost[loss] > 0 && (
            <Notice key={loss} tone="bad" title={t(`compare.lost.${loss}.title`)}>
              {t(`compare.lost.${loss}.text`, { count: lost[loss] })}
            </Notice>
          ),
      )}
      {sinceMs === null ? (
        <Notice tone="warn" title={t('compare.failed')}>
          {t(comparison.keptDays === 0 ? 'compare.off' : 'compare.none')}
        </Notice>
      ) : (
        <BodyText>
          {t('compare.checked', {
            count: messageCount,
            mails: formatNumber(messageCount),
            since: formatDateTime(sinceMs),
          })}{' '}
          {t('compare.found', { changed: formatNumber(changed), recipients: formatNumber(recipients) })}
        </BodyText>
      )}
      {groupElements.slice(0, GROUPS_SHOWN)}
      {groupElements.length > GROUPS_SHOWN && (
        <details className="sg-details">
          <summary>{t('directory.more', { count: groupElements.length - GROUPS_SHOWN })}</summary>
          <Stack gap="sm" mt="sm">
            {groupElements.slice(GROUPS_SHOWN)}
          </Stack>
        </details>
      )}
      {hiddenCount > 0 && <BodyText>{t('directory.more', { count: hiddenCount })}</BodyText>}
      {unknown.map(({ asked: field, recipients: count }) => (
        <Notice key={field} tone="warn" title={t(unknownReasonKey(field), { count, field })} />
      ))}
      {unreachable.length > 0 && (
        <Notice tone="warn" title={t('replay.silent', { names: unreachable.join(', ') })} />
      )}
    </>
  );
}

const EFFECT_OF_LOSS = { encryption: 'in-clear', signature: 'unsigned', scan: 'unscanned' } as const;

function ChangedGroup({ group }: { group: ComparedGroup }) {
  const { t } = useTranslation();
  const describe = (side: ComparedGroup['from']): string =>
    `${side.rule ?? t('mail.noRule')}: ${resultText(side, t)}`;
  const can = useCan();
  const [loss] = group.loses ?? [];
  const effect = loss && group.effect !== 'in-clear' ? EFFECT_OF_LOSS[loss] : group.effect;
  return (
    <Stack gap={4}>
      <StatusBadge tone={loss ? 'bad' : (TONES[group.effect] ?? 'calm')} wraps>
        {t(`compare.effect.${effect}`)}: {t('compare.recipients', { count: group.recipients })}
      </StatusBadge>
      <BodyText>{t('compare.from', { value: describe(group.from) })}</BodyText>
      <BodyText>{t('compare.to', { value: describe(group.to) })}</BodyText>
      {group.looksForKey > 0 && <Hint>{t('compare.looksForKey', { recipients: group.looksForKey })}</Hint>}
      <details className="sg-details">
        <summary>{t('compare.examples')}</summary>
        <List size="sm" spacing={6}>
          {group.examples.map(({ spoolId, atMs, recipient }) => (
            <List.Item key={`${spoolId} ${recipient}`}>
              {can('mails.get') ? (
                <TextLink size="sm" to="/mails/$spoolId" params={{ spoolId }}>
                  {formatDateTime(atMs)} {recipient}
                </TextLink>
              ) : (
                `${formatDateTime(atMs)} ${recipient}`
              )}
            </List.Item>
          ))}
        </List>
      </details>
    </Stack>
  );
}
