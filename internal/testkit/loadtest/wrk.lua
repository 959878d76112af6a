-- wrk sends the requests in turn. Each has four arguments: method, path, token and body.
local requests = {}
local sent = 0
-- Writes go to this many secrets, because the server serialises the writes to one.
local secrets = 100

function init(args)
  for secret = 1, secrets do
    for i = 1, #args, 4 do
      local method, path, token, body = unpack(args, i, i + 3)
      if method == "PUT" and token ~= "" then
        path = path .. secret
      end
      table.insert(requests, wrk.format(method, path, { ["X-Vault-Token"] = token }, body))
    end
  end
end

function request()
  sent = sent + 1
  return requests[sent % #requests + 1]
end

function done(summary, latency)
  local failures = 0
  for _, count in pairs(summary.errors) do
    failures = failures + count
  end
  io.write(string.format("result: %d %d %d %d\n", summary.requests, failures, summary.duration, latency:percentile(99)))
end
