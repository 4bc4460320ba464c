/** The configuration that makes mail servers, DNS and HAProxy use every gateway. */
import { Group, List } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { CopyTextButton } from '#ui/components/buttons.tsx';
import { Card } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText, Hint } from '#ui/components/text.tsx';

const PRODUCTS = ['postfix', 'exchange', 'exchange-online', 'google', 'dns', 'other', 'haproxy'] as const;
type Product = (typeof PRODUCTS)[number];

async function fetchProductSettings(
  product: Product,
): Promise<{ text: string | undefined; warnings: readonly string[] }> {
  if (product === 'haproxy') return api.endpoints.haproxy.query({});
  const { products, warnings } = await api.endpoints.mailSettings.query();
  return { text: products.find((item) => item.product === product)?.text, warnings };
}

/** A change of `members` reloads the settings. */
export function EndpointsCard({ members }: { members: readonly string[] }) {
  const { t } = useTranslation();
  const [product, setProduct] = useState<Product>('postfix');
  const query = useQuery({
    queryKey: [...trpc.endpoints.pathKey(), product, members],
    queryFn: () => fetchProductSettings(product),
  });
  return (
    <Card title={t('endpoints.title')} gap="md">
      <BodyText>{t('endpoints.lead')}</BodyText>
      <SelectField<Product>
        label={t('endpoints.choose')}
        maw={360}
        value={product}
        onChange={setProduct}
        data={PRODUCTS.map((value) => ({ value, label: t(`endpoints.product.${value}`) }))}
      />
      <QueryResult query={query}>
        {({ text, warnings }) => (
          <>
            {warnings.length > 0 && (
              <Notice tone="warn">
                <List size="sm" className="sg-long">
                  {warnings.map((warning) => (
                    <List.Item key={warning}>{warning}</List.Item>
                  ))}
                </List>
              </Notice>
            )}
            {text === undefined ? (
              <Hint>{t(product === 'other' ? 'endpoints.noServiceName' : 'endpoints.none')}</Hint>
            ) : (
              <>
                <BodyText>{t(`endpoints.where.${product}`)}</BodyText>
                <pre className="sg-source sg-surface">{text}</pre>
                <Group>
                  <CopyTextButton text={text} />
                </Group>
              </>
            )}
          </>
        )}
      </QueryResult>
    </Card>
  );
}
