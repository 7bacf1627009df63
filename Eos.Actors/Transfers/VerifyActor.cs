using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Reads replicas whole for requests that wait for the result, a few at a time. Results are remembered: a large file
/// takes longer than a request may wait, and its repetition must not start the reading again.
/// </summary>
internal sealed class VerifyActor : ReceiveActor
{
    private const int MostRemembered = 10_000;

    private readonly Dictionary<Question, IActorRef> _askers = [];
    private readonly Queue<(Question Question, Capability Capability)> _waiting = new();
    private readonly Dictionary<Question, bool> _results = [];
    private readonly Queue<Question> _oldestFirst = new();
    private readonly FsId _fs;
    private readonly Restorer _restorer;
    private readonly RestoreSettings _settings;
    private int _running;

    public VerifyActor(FsId fs, Restorer restorer, RestoreSettings settings)
    {
        _fs = fs;
        _restorer = restorer;
        _settings = settings;
        Receive<FstProtocol.VerifyReplica>(Enqueue);
        Receive<Examined>(Finish);
    }

    public static Props Props(FsId fs, Restorer restorer, RestoreSettings settings) =>
        Akka.Actor.Props.Create(() => new VerifyActor(fs, restorer, settings));

    /// <summary>An order that finds the queue full is ignored; the request repeats it.</summary>
    private void Enqueue(FstProtocol.VerifyReplica order)
    {
        if (order.Asked is not { } asked || SignedCapability.Peek(order.Capability) is not { } capability)
            return;
        var question = new Question(asked, capability.File, capability.Open, capability.Generation);
        if (_results.TryGetValue(question, out var isGood))
            Answer(Sender, question, isGood);
        else if (_askers.ContainsKey(question))
            _askers[question] = Sender;
        else if (_waiting.Count < _settings.Waiting)
        {
            _askers[question] = Sender;
            _waiting.Enqueue((question, capability));
            StartNext();
        }
    }

    private void StartNext()
    {
        while (_running < _settings.InFlight && _waiting.TryDequeue(out var next))
        {
            var question = next.Question;
            _running++;
            IsGoodAsync(next.Capability)
                .PipeTo(
                    Self,
                    success: isGood => new Examined(question, isGood),
                    failure: _ => new Examined(question, IsGood: false)
                );
        }
    }

    private async Task<bool> IsGoodAsync(Capability capability)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding); // leaves the actor's turn
        return await _restorer.ExamineAsync(capability, whole: true).ConfigureAwait(false) is null;
    }

    private void Finish(Examined examined)
    {
        _running--;
        _results[examined.Question] = examined.IsGood;
        _oldestFirst.Enqueue(examined.Question);
        if (_oldestFirst.Count > MostRemembered)
            _results.Remove(_oldestFirst.Dequeue());
        if (_askers.Remove(examined.Question, out var asker))
            Answer(asker, examined.Question, examined.IsGood);
        StartNext();
    }

    private void Answer(IActorRef asker, Question question, bool isGood) =>
        asker.Tell(new FstProtocol.ReplicaVerified(question.Asked, _fs, question.File, isGood));

    private readonly record struct Question(OpId Asked, FileId File, OpenId Open, uint Generation);

    private sealed record Examined(Question Question, bool IsGood);
}
