/** The result of checking connection rules: their errors, or the recent messages that they would have rejected. */

import { useTranslation } from 'react-i18next';
import type { RulesCheck } from '#ui/api/types.ts';
import { Notice } from '#ui/components/notice.tsx';

export function CheckResult({ result: { problems, missed: wouldReject } }: { result: RulesCheck }) {
  const { t } = useTranslation();
  if (problems.length > 0)
    return (
      <Notice tone="bad" title={t('connectionRules.wrong')}>
        {problems.map(({ line, message }) => (
          <div key={`${line} ${message}`}>
            {line === null ? message : t('connectionRules.inLine', { line, message })}
          </div>
        ))}
      </Notice>
    );
  if (wouldReject.length === 0) return <Notice tone="good">{t('connectionRules.good')}</Notice>;
  return (
    <Notice tone="warn" title={t('connectionRules.missed')}>
      {wouldReject.map(({ peer, listener, rule, refusal, mails: messageCount }) => (
        <div key={`${peer} ${listener} ${refusal}`}>
          {t('connectionRules.missedLine', { count: messageCount, peer, listener, rule, refusal })}
        </div>
      ))}
    </Notice>
  );
}
