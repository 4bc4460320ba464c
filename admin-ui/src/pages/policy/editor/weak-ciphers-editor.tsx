/** The switch for S/MIME mail in ciphers that protect nobody any more: which of them are opened. */
import { Checkbox, Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { RuleSet } from '../../../api/types.ts';
import { Card } from '../../../components/surface.tsx';
import { Hint } from '../../../components/text.tsx';

type WeakCiphers = NonNullable<RuleSet['weakCiphers']>;

const CIPHERS: WeakCiphers = ['3des', 'rc2', 'rc4', 'des'];

interface WeakCiphersEditorProps {
  readonly ciphers: WeakCiphers;
  onChange(ciphers: WeakCiphers): void;
}

export function WeakCiphersEditor({ ciphers, onChange }: WeakCiphersEditorProps) {
  const { t } = useTranslation();
  return (
    <Card title={t('weakCiphers.title')}>
      <Hint>{t('weakCiphers.text')}</Hint>
      <Checkbox.Group
        aria-label={t('weakCiphers.title')}
        value={[...ciphers]}
        onChange={(chosen) => onChange(CIPHERS.filter((cipher) => chosen.includes(cipher)))}
      >
        <Group gap="lg">
          {CIPHERS.map((cipher) => (
            <Checkbox key={cipher} value={cipher} label={cipher.toUpperCase()} />
          ))}
        </Group>
      </Checkbox.Group>
    </Card>
  );
}
