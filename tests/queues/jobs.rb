# What the programs in Ruby share: the jobs that are put in, and the files that
# tell what became of them (README.md).
# Loading MD5 at its first use is not thread-safe, and would fail a job.
require "digest/md5"

module Jobs
  FOLDER = ENV.fetch("QUEUE_FOLDER")
  SERVER = "redis://#{ENV.fetch("QUEUE_SERVER")}/0"

  def self.say(name, line)
    File.open("#{FOLDER}/#{name}", "a") { |file| file.syswrite("#{line}\n") }
  end

  # Puts in each job by the block, which takes its number, its text and when it
  # is due. What fails is put in again, as one who is told so would do.
  def self.produce
    File.foreach("#{FOLDER}/jobs") do |line|
      number, size, due = line.split.map(&:to_i)
      text = ("#{number}," * (size / 2 + 1))[0, size]
      begin
        yield number, text, due / 1000.0
        say("put", number)
      rescue StandardError => error
        say("put", "?#{number} #{error.inspect[0, 200]}")
        sleep 0.1
        retry
      end
    end
  end

  # What a worker does with a job.
  def self.work(number, text)
    digest = Digest::MD5.hexdigest(text)
    say("done.#{ENV.fetch("QUEUE_WORKER")}",
        "#{number} #{digest} #{(Time.now.to_f * 1000).to_i}")
  end
end
