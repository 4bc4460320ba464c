/** Whom a certificate or key is used for beside the addresses that it names, and what tags in those addresses mean. */
import { Button, Group, List, Select, Stack, Text, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { CertificateDetail } from '../../../api/types.ts';
import { useMay } from '../../../auth/use-session.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Surface } from '../../../components/surface.tsx';
import { useForm } from '../../../components/use-form.ts';

type Tags = CertificateDetail['reach']['tags'][number];

const MARKS: readonly Tags['mark'][] = ['+', '-', 'none'];

/** What the dialog is about. */
type Asked = { kind: 'assign' } | { kind: 'unassign'; to: string } | ({ kind: 'tags' } & Tags);

export function ReachCard({ certificate }: { certificate: CertificateDetail }) {
  const { t } = useTranslation();
  const may = useMay();
  const [asked, setAsked] = useState<Asked | null>(null);
  const { assignedTo, tags } = certificate.reach;
  const mayAssign = may('certificates.assign') && certificate.kind !== 'authority';
  return (
    <Surface title={t('reach.title')}>
      <Stack gap="sm" align="flex-start">
        {assignedTo.length === 0 && certificate.kind === 'partner' && (
          <Text size="sm">{t(certificate.addresses.length === 0 ? 'reach.nobody' : 'reach.named')}</Text>
        )}
        <List size="sm" listStyleType="none">
          {assignedTo.map((to) => (
            <List.Item key={to}>
              <Group gap="xs">
                {t('reach.assigned', { to })}
                {mayAssign && (
                  <Button
                    size="compact-sm"
                    variant="subtle"
                    onClick={() => setAsked({ kind: 'unassign', to })}
                  >
                    {t('reach.unassign')}
                  </Button>
                )}
              </Group>
            </List.Item>
          ))}
          {tags.map((one) => (
            <List.Item key={one.domain}>
              <Group gap="xs">
                {t(one.mark === 'none' ? 'reach.noTags' : 'reach.tags', one)}
                {may('certificates.chooseTagMark') && (
                  <Button
                    size="compact-sm"
                    variant="subtle"
                    onClick={() => setAsked({ kind: 'tags', ...one })}
                  >
                    {t('reach.change')}
                  </Button>
                )}
              </Group>
            </List.Item>
          ))}
        </List>
        {mayAssign && (
          <SecondaryButton onClick={() => setAsked({ kind: 'assign' })}>{t('reach.assign')}</SecondaryButton>
        )}
      </Stack>
      {asked && <ReachDialog certificate={certificate} asked={asked} onClose={() => setAsked(null)} />}
    </Surface>
  );
}

interface ReachDialogProps {
  certificate: CertificateDetail;
  asked: Asked;
  onClose(): void;
}

function ReachDialog({ certificate: { id, kind }, asked, onClose }: ReachDialogProps) {
  const { t } = useTranslation();
  const form = useForm({ to: '', mark: asked.kind === 'tags' ? asked.mark : '+' });
  const { to, mark } = form.values;
  const change = async (reason: string): Promise<void> => {
    if (asked.kind === 'assign') await api.certificates.assign.mutate({ id, to: to.trim(), reason });
    if (asked.kind === 'unassign') await api.certificates.unassign.mutate({ id, to: asked.to, reason });
    if (asked.kind === 'tags')
      await api.certificates.chooseTagMark.mutate({ domain: asked.domain, mark, reason });
  };
  const explained = kind === 'own' && asked.kind !== 'tags' ? (`${asked.kind}Own` as const) : asked.kind;
  return (
    <ReasonDialog
      title={t(`reach.${asked.kind === 'tags' ? 'change' : asked.kind}`)}
      explanation={t(`reach.explained.${explained}`)}
      action={t('reach.save')}
      blocked={asked.kind === 'assign' && to.trim() === ''}
      onClose={onClose}
      onConfirm={change}
      success={t('reach.done')}
      invalidates={[['certificates']]}
    >
      {asked.kind === 'assign' && <TextInput label={t('reach.to')} {...form.field('to')} required />}
      {asked.kind === 'tags' && (
        <Select
          label={asked.domain}
          {...form.field('mark')}
          data={MARKS.map((value) => ({ value, label: t(`reach.mark.${value}`) }))}
        />
      )}
    </ReasonDialog>
  );
}
