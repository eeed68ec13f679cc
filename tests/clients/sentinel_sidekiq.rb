# Sidekiq in Sentinel mode: see test_sentinel_clients. As a program it enqueues
# jobs that no worker takes, and others for `sidekiq -r ./sentinel_sidekiq.rb`.
require "json"
require "sidekiq"

SETUP = JSON.parse(ENV.fetch("SENTINEL_SETUP"), symbolize_names: true)
options = {
  url: "#{SETUP[:ca] ? "rediss" : "redis"}://mymaster", password: SETUP[:password],
  sentinels: SETUP[:nodes].map { |node| node.merge(password: SETUP[:password]) }
}
options[:ssl_params] = { ca_file: SETUP[:ca] } if SETUP[:ca]
# Sidekiq 7 uses redis-client, which has options of its own for these.
options.merge!(name: "mymaster", sentinel_password: SETUP[:password]) if Sidekiq::VERSION >= "7"

$stdout.sync = true
Redis.silence_deprecations = true if defined?(Redis.silence_deprecations)
Sidekiq.configure_client { |config| config.redis = options }
Sidekiq.configure_server { |config| config.redis = options }

def report(number)
  started = Time.now.to_f
  yield
  puts "acknowledged #{number} #{started} #{Time.now.to_f}"
rescue StandardError => error
  puts "failed #{error.inspect}"
end

class Record
  include Sidekiq::Job

  def perform(number)
    report(number) { Sidekiq.redis { |redis| redis.rpush(SETUP[:key], number) } }
  end
end

if $PROGRAM_NAME == __FILE__
  (0..).each do |number|
    report(number) do
      Record.set(queue: "kept").perform_async(number)
      Record.perform_async(number)
    end
    sleep 0.02
  end
end
