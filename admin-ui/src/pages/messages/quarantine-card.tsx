/** The parts of a mail that are held: why, on which gateway, what they consist of, and the ways on. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { useCan } from '../../auth/use-session.ts';
import { Card } from '../../components/surface.tsx';
import { LongText } from '../../components/text.tsx';
import { QuarantineActions } from './quarantine-action.tsx';
import { QuarantineOutline } from './quarantine-outline.tsx';

export function QuarantineCards({ spoolId }: { spoolId: string }) {
  const { t } = useTranslation();
  const can = useCan();
  const held = useQuery({
    queryKey: ['mail', spoolId, 'held'],
    queryFn: () => api.queue.heldEverywhere.query({ search: spoolId }),
    enabled: can('queue.heldEverywhere'),
  });
  return held.data?.rows.map((part) => (
    <Card key={part.holdId} title={t('held.title')}>
      <LongText>
        {part.recipients.join(', ')}: {t(`failure.${part.reason}`, part.reason)}
        {part.gateway !== '' && ` (${part.gateway})`}
      </LongText>
      <QuarantineActions mails={[part]} />
      <QuarantineOutline holdId={part.holdId} />
    </Card>
  ));
}
