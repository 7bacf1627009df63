using System.Runtime.CompilerServices;
using Eos.Client;
using static Eos.Gateway.GatewayProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Unit;

/// <summary>Tests how a client acknowledges the responses that it has received.</summary>
public class ClientLaneTests
{
    private readonly SwitchableLink _link = new();

    [Fact]
    public async Task Each_operation_acknowledges_the_previous_response_even_under_another_identity()
    {
        await using var client = new EosClient(_link, Claim.Nobody);
        await client.MakeDirectoryAsync("/a");
        await client.As(new Claim(7, 7, "u", "h", "test")).MakeDirectoryAsync("/b");
        var first = _link.Heads[0];
        var second = _link.Heads[1];
        Assert.Equal(first.Op.Client, second.Op.Client);
        Assert.Equal(first.Op.Number + 1, second.AnsweredBelow);
    }

    [Fact]
    public async Task A_cancelled_operation_is_never_acknowledged_as_answered()
    {
        await using var client = new EosClient(_link, Claim.Nobody);
        _link.Answers = false;
        using var stop = new CancellationTokenSource();
        var making = client.MakeDirectoryAsync("/a", cancel: stop.Token);
        var removing = client.RemoveTreeAsync("/a", cancel: stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => making);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => removing);
        _link.Answers = true;
        for (var i = 0; i < 5; i++)
            await client.MakeDirectoryAsync("/b");
        Assert.DoesNotContain(_link.Heads.Skip(2), later =>
            _link.Heads.Take(2).Any(lost => lost.Op.Client == later.Op.Client)
        );
    }

    /// <summary>A gateway link that can be set to never respond.</summary>
    private sealed class SwitchableLink : IGatewayLink
    {
        public bool Answers { get; set; } = true;

        public List<Head> Heads { get; } = [];

        public TransferSettings Transfer =>
            ClientSettings.From(new Settings(Settings.Reference, "eos.client")).Transfer;

        public async IAsyncEnumerable<IReply> AskAsync(
            IRequest request,
            [EnumeratorCancellation] CancellationToken cancel
        )
        {
            lock (Heads)
                Heads.Add(request.Head);
            if (!Answers)
                await new TaskCompletionSource().Task.WaitAsync(cancel);
            yield return new Done(request.Head.Op);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
