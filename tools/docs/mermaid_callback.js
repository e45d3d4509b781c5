// Debian 12's theme passes a callback to render(), but Mermaid returns a promise.
mermaid.mermaidAPI = {
  ...mermaid.mermaidAPI,
  render: async (id, text, show) => show((await mermaid.render(id, text)).svg),
};
