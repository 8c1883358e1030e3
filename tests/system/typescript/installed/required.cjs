module.exports = require("starling-kv");
