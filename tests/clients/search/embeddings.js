// Embeddings without a model: a dimension counts the words of one topic.
const TOPICS = [/cat|dog|pet/g, /pizza|pasta|food/g, /rain|sun|weather/g, /train|ship|travel/g];

const embed = (text) => TOPICS.map((topic) => 0.01 + (text.match(topic) || []).length);

module.exports = {
  dimensions: TOPICS.length,
  embedQuery: async (text) => embed(text),
  embedDocuments: async (texts) => texts.map(embed),
};
