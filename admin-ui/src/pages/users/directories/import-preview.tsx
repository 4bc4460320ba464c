/** The preview of an import: counts, then samples of each kind of change, then warnings. */
import { Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { ImportPreview } from '#ui/api/types.ts';
import { Notice } from '#ui/components/notice.tsx';
import { RowTitle } from '#ui/components/text.tsx';

export function ImportPreviewView({ preview }: { preview: ImportPreview }) {
  const { t } = useTranslation();
  const { added, changed, gone: removed, losing, problems, attributes, idleRules, withoutAddress } = preview;
  return (
    <>
      <Notice tone={preview.mustConfirm ? 'warn' : 'calm'}>
        <RowTitle>
          {t('directory.counts', { added: added.count, changed: changed.count, gone: removed.count })}
        </RowTitle>
        {preview.kind === 'people' && (
          <div>{t('directory.attributes', { names: attributes.join(', ') || '–' })}</div>
        )}
        {preview.kind === 'groups' && <div>{t('directory.ofGroups')}</div>}
        {losing.count > 0 && (
          <div>
            {t(preview.kind === 'groups' ? 'directory.losingMembers' : 'directory.losing', {
              count: losing.count,
            })}
          </div>
        )}
        {withoutAddress > 0 && <div>{t('directory.withoutAddress', { count: withoutAddress })}</div>}
      </Notice>
      <SampleList title={t('directory.added')} {...added} />
      <SampleList
        title={t('directory.changed')}
        first={changed.first.map(({ name, what: description }) => `${name}: ${description}`)}
        count={changed.count}
      />
      <SampleList title={t('directory.gone')} {...removed} />
      {problems.count > 0 && (
        <Notice tone="warn" title={t('directory.notRead', { count: problems.count })}>
          {problems.first.map(({ line, message }) => (
            <div key={`${line} ${message}`}>{t('directory.line', { line, message })}</div>
          ))}
          {problems.count > problems.first.length &&
            t('directory.more', { count: problems.count - problems.first.length })}
        </Notice>
      )}
      {idleRules.length > 0 && (
        <Notice tone="warn" title={t('directory.idleRules')}>
          {idleRules.map((rule) => (
            <div key={rule}>{rule}</div>
          ))}
        </Notice>
      )}
      {preview.circles.length > 0 && <GroupCycles cycles={preview.circles} />}
    </>
  );
}

interface SampleListProps {
  readonly title: string;
  /** The first few of `count` entries. */
  readonly first: readonly string[];
  readonly count: number;
}

/** Collapsed initially, since most operators only need the counts. */
export function SampleList({ title, first, count }: SampleListProps) {
  const { t } = useTranslation();
  if (count === 0) return null;
  return (
    <details>
      <Text component="summary" size="sm">
        {title} ({count})
      </Text>
      <Text size="sm" component="div" className="sg-long">
        {[...new Set(first)].map((line) => (
          <div key={line}>{line}</div>
        ))}
        {count > first.length && <div>{t('directory.more', { count: count - first.length })}</div>}
      </Text>
    </details>
  );
}

/** Groups that contain each other. This is harmless but never intended. */
export function GroupCycles({ cycles }: { cycles: readonly (readonly string[])[] }) {
  const { t } = useTranslation();
  return (
    <Notice tone="warn" title={t('directory.circles')}>
      {cycles.map((cycle) => (
        <div key={cycle.join()}>{[...cycle, cycle[0]].join(' → ')}</div>
      ))}
    </Notice>
  );
}

/** Referral hosts that were not queried. */
export function SkippedReferrals({ hosts }: { hosts: readonly string[] }) {
  const { t } = useTranslation();
  if (hosts.length === 0) return null;
  return <Notice tone="calm">{t('directories.notAsked', { hosts: hosts.join(', ') })}</Notice>;
}
