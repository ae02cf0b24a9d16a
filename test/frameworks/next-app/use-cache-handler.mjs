// Loads the handler from the build under test.
const { connect } = await import(`${process.env.HOLDFAST_DIST}/src/sdk/index.js`);
const { createUseCacheHandler } = await import(`${process.env.HOLDFAST_DIST}/src/adapters/next.js`);
export default createUseCacheHandler(() => connect({ lazy: true }));
