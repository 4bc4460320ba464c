export default import.meta.glob<object>('../../../locales/nl/admin/*.json', {
  eager: true,
  import: 'default',
});
