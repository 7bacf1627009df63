using Eos.Kv;
using Eos.Raft;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Support;

/// <summary>
/// Runs a key-value state machine in memory and returns replies as text, such as <c>+OK</c> or <c>nil</c>.
/// </summary>
internal sealed class KvBench
{
    private ulong _index;

    public MemoryStore Store { get; } = new();
    public KvMachine Machine { get; private set; }
    public TimeSpan Now { get; set; } = TimeSpan.FromSeconds(1);

    public KvBench() => Machine = new KvMachine(Store);

    /// <summary>Applies one command. Arguments are separated by spaces; <c>''</c> is an empty argument.</summary>
    public string Do(string command) => Apply(Together(command)).Replies.Single().ToString();

    public static UserCommands Together(params string[] commands) => new([.. commands.Select(RequestOf)]);

    public KvProtocol.Outcome Apply(IEntry entry) => Machine.Apply(new LogIndex(++_index), Now, entry);

    public string Read(string command) => ReadReply(RequestOf(command)).ToString();

    public Reply ReadReply(Request request) => Ask<Replies>(new UserReads([request])).Values.Single();

    /// <summary>Applies a system entry and asserts the type of its response.</summary>
    public T Give<T>(IEntry entry)
        where T : IAnswer => Assert.IsType<T>(Apply(entry).Answer);

    public T Ask<T>(IQuestion question)
        where T : IAnswer => Assert.IsType<T>(Machine.Answer(question, Now));

    /// <summary>Creates a new state machine on the same store, as after a restart.</summary>
    public void Restart() => Machine = new KvMachine(Store);

    public static Request RequestOf(string command) =>
        Request.FromWords(command.Split(' ').Select(w => w == "''" ? "" : w));

    /// <summary>Runs a script whose lines have the form <c>command =&gt; expected reply</c>.</summary>
    public void Play(string script)
    {
        foreach (var line in script.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = line.Split(" => ");
            Assert.Equal(parts[0] + " => " + parts[1], parts[0] + " => " + Do(parts[0]));
        }
    }
}
