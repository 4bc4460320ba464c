/** Allowed import directions (ARCHITECTURE.md). Type-only imports count. */
const only = (name, from, allowed) => ({
  name,
  severity: 'error',
  from: { path: `^${from}/` },
  to: { path: '^(node|consensus|domain|projections|admin-ui|test)/', pathNot: `^(${allowed.join('|')})/` },
});

/** The layers of a top-level folder, lowest first. A layer imports only from itself and the layers below it. */
const LAYERS = {
  node: [
    'platform',
    'formats',
    'storage',
    'pki',
    'cluster',
    'partners',
    'mail',
    'history',
    'privacy',
    'host',
    'admin',
    'programs',
  ],
  domain: ['kernel', 'formats', 'users', 'pki', 'policy', 'partners', 'mail', 'admin', 'cluster'],
};
const layerRules = Object.entries(LAYERS).flatMap(([root, layers]) => [
  ...layers.map((layer, index) => ({
    name: `layer-${root}-${layer}`,
    severity: 'error',
    from: { path: `^${root}/${layer}/` },
    to: { path: `^${root}/`, pathNot: `^${root}/(${layers.slice(0, index + 1).join('|')})/` },
  })),
  {
    name: `${root}-folder-is-a-layer`,
    severity: 'error',
    from: {},
    to: { path: `^${root}/[^/]+/`, pathNot: `^${root}/(${layers.join('|')})/` },
  },
]);

module.exports = {
  forbidden: [
    { name: 'no-cycle', severity: 'error', from: {}, to: { circular: true } },
    ...layerRules,
    only('domain-is-pure', 'domain', ['domain']),
    {
      name: 'consensus-knows-bytes',
      severity: 'error',
      from: { path: '^consensus/' },
      to: { path: '^(node|domain|projections|admin-ui|test)/', pathNot: '^domain/kernel/lock\\.ts$' },
    },
    only('projections-fold-domain', 'projections', ['projections', 'domain']),
    only('node-not-ui', 'node', ['node', 'consensus', 'domain', 'projections']),
    {
      name: 'pure-has-no-packages',
      severity: 'error',
      from: { path: '^(domain|projections)/' },
      to: { dependencyTypes: ['npm', 'npm-dev', 'npm-optional'], pathNot: 'node_modules/zod/' },
    },
    {
      // biome.json lists the functions that may be imported from these modules.
      name: 'pure-has-no-io',
      severity: 'error',
      from: { path: '^(domain|projections)/' },
      to: { dependencyTypes: ['core'], pathNot: '^(node:)?(buffer|crypto|url)$' },
    },
    {
      name: 'ui-imports-one-server-type',
      severity: 'error',
      from: { path: '^admin-ui/' },
      to: {
        path: '^(node|consensus|domain|projections|test)/',
        pathNot: '^node/admin/server/admin-router\\.ts$',
      },
    },
    {
      name: 'receive-and-send-have-no-keys',
      severity: 'error',
      from: { path: '^node/mail/(receive|send|smtp-client|routing)/' },
      to: {
        path: '^node/(pki/keys|storage/ledger|mail/(protect|pipeline|notices|offline)|admin|formats/crypto)/',
      },
    },
    {
      name: 'protect-is-reached-through-its-port',
      severity: 'error',
      from: { path: '^node/', pathNot: '^node/(mail/protect/|programs/protect\\.ts$)' },
      to: { path: '^node/mail/protect/', pathNot: '^node/mail/protect/port/' },
    },
    {
      name: 'web-runs-no-stage-but-a-dry-run',
      severity: 'error',
      from: { path: '^node/(history|privacy|admin)/' },
      to: { path: '^node/mail/pipeline/', pathNot: '^node/mail/pipeline/(contracts|dry-run|requests)/' },
    },
    {
      name: 'not-to-dev-dep',
      severity: 'error',
      from: { path: '^(node|consensus|domain|projections)/' },
      to: { dependencyTypes: ['npm-dev'] },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'types'],
      extensions: ['.ts', '.tsx', '.js', '.mjs', '.json'],
    },
  },
};
