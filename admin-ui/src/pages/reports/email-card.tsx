/** The recipients of the monthly report, and a button that sends it to them now. */
import { Group, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { actionProps, SecondaryButton } from '#ui/components/buttons.tsx';
import { FormDialog } from '#ui/components/form-dialog.tsx';
import { Card } from '#ui/components/layout.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { LongText } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { splitList, useForm } from '#ui/components/use-form.ts';

/** `month` is the one on display, if any. */
export function EmailCard({
  month,
}: {
  month: { readonly value: string; readonly label: string } | undefined;
}) {
  const { t } = useTranslation();
  const can = useCan();
  const [isEditing, setEditing] = useState(false);
  const query = useQuery(trpc.reports.recipients.queryOptions());
  const send = useAction(() => api.reports.send.mutate({ month: month?.value }), {
    success: t('reports.email.queued'),
  });
  return (
    <Card title={t('reports.email.title')}>
      <QueryResult query={query}>
        {(to) => (
          <>
            <LongText>
              {to.length > 0 ? t('reports.email.on', { to: to.join(', ') }) : t('reports.email.off')}
            </LongText>
            <Group gap="sm">
              {can('reports.setRecipients') && (
                <SecondaryButton onClick={() => setEditing(true)}>{t('reports.email.edit')}</SecondaryButton>
              )}
              {can('reports.send') && month && to.length > 0 && (
                <SecondaryButton {...actionProps(send)}>
                  {t('reports.email.send', { month: month.label })}
                </SecondaryButton>
              )}
            </Group>
            <ErrorNotice error={send.error} />
            {isEditing && <RecipientsDialog to={to} onClose={() => setEditing(false)} />}
          </>
        )}
      </QueryResult>
    </Card>
  );
}

function RecipientsDialog({ to, onClose }: { to: readonly string[]; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ to: to.join(', ') });
  const addresses = splitList(form.values.to);
  const malformed = addresses.find((address) => !/^[^@]+@[^@]+$/.test(address));
  return (
    <FormDialog
      title={t('reports.email.edit')}
      explanation={t('reports.email.explanation')}
      action={t('reports.email.save')}
      success={t('reports.email.saved')}
      invalidates={[trpc.reports.recipients]}
      validate={() => form.check({ to: malformed && t('reports.email.malformed', { address: malformed }) })}
      onSubmit={() => api.reports.setRecipients.mutate({ to: addresses })}
      form={form}
      onClose={onClose}
    >
      <TextInput
        label={t('reports.email.to')}
        description={t('reports.email.toHelp')}
        {...form.field('to')}
        data-autofocus
      />
    </FormDialog>
  );
}
