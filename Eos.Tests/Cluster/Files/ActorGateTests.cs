using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests the errors that an <c>ActorGate</c> returns when its actor stops or does not respond.</summary>
public sealed class ActorGateTests : IAsyncLifetime
{
    private static readonly TimeSpan Never = TimeSpan.FromDays(1);
    private static readonly Capability Upload = FilesystemCase.Capability(1);

    private readonly ActorSystem _system = ActorSystem.Create("gate", "akka.loglevel = OFF");
    private ActorGate _gate;

    public ActorGateTests() => _gate = CreateGate(Never);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();

    [Theory]
    [InlineData("begin", false)]
    [InlineData("hold", false)]
    [InlineData("repair", false)]
    [InlineData("commit", true)]
    [InlineData("correct", true)]
    public async Task A_call_fails_when_its_actor_stops_and_is_in_doubt_only_if_it_may_have_reached_a_directory(
        string call,
        bool asksDirectory
    )
    {
        var waiting = ErrorOfAsync(call);
        _gate.Meter.Lifetime.MarkStopped();
        var during = await waiting.WaitAsync(TimeSpan.FromSeconds(20));
        var after = await ErrorOfAsync(call).WaitAsync(TimeSpan.FromSeconds(20));

        Assert.Equal((Errno.TryAgain, asksDirectory), (during.Why, during.Text.Contains("not known")));
        Assert.Equal((Errno.TryAgain, false), (after.Why, after.Text.Contains("not known")));
    }

    [Theory]
    [InlineData("begin", "did not answer in time; try again")]
    [InlineData("hold", "did not answer in time; try again")]
    [InlineData("commit", "did not answer in time; the outcome is not known")]
    [InlineData("correct", "did not answer in time; the outcome is not known")]
    public async Task A_call_to_an_unresponsive_actor_times_out(string call, string text)
    {
        _gate = CreateGate(TimeSpan.FromMilliseconds(20));
        var refusal = await ErrorOfAsync(call).WaitAsync(Eventually.Timeout);
        Assert.Equal(new Refusal(Errno.TryAgain, $"filesystem 1 {text}"), refusal);
    }

    [Fact]
    public async Task A_call_ends_when_its_caller_cancels()
    {
        using var caller = new CancellationTokenSource();
        var waiting = _gate.BeginAsync(Upload, caller.Token);
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.WaitAsync(Eventually.Timeout));
    }

    private ActorGate CreateGate(TimeSpan timeout) =>
        new(new FsId(1), new FolderDisk("unused"), new(), _system.ActorOf(Props.Empty), timeout, timeout);

    private async Task<Refusal> ErrorOfAsync(string call)
    {
        var record = FilesystemCase.Record(Upload);
        var held = new FstProtocol.Held(record.File, record.Open);
        if (call == "correct")
            return (await _gate.CorrectAsync(new(record.Directory, default, held, _gate.Id, "x", 1, null)))!;

        var failure = await Assert.ThrowsAsync<EosException>(() =>
            call switch
            {
                "begin" => _gate.BeginAsync(Upload, default),
                "hold" => _gate.HoldAsync(default, record),
                "commit" => _gate.CommitAsync(new FilesystemProtocol.Finish(default, record)),
                _ => ((IFilesystemGate)_gate).RepairAsync(new(Upload, "", 0), ReplicaFault.Broken, Never, default),
            }
        );
        return new Refusal(failure.Why, failure.Message);
    }
}
