using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests which failures the commit loop retries, how soon, where, and for how long.</summary>
public sealed class UpdateCommitTests : IUpdateWriter
{
    private const string F = "/eos/dev/f";

    private static readonly FsId Head = new(1);

    private readonly NamespaceInMemory _eos = new();
    private readonly StoppedClock _clock = new();
    private readonly List<TimeSpan> _delays = [];
    private readonly List<AvoidedFilesystems> _opens = [];
    private Func<Exception?> _openError = () => null;
    private Action<Redirect> _send = _ => { };

    public UpdateCommitTests() => _eos.Put(F);

    UpdateKind IUpdateWriter.Kind => UpdateKind.Resize;

    CommitAttempt? IUpdateWriter.LastAttempt { get; set; }

    [Theory]
    [InlineData(Errno.Busy)]
    [InlineData(Errno.Stale)]
    [InlineData(Errno.TryAgain)]
    [InlineData(Errno.Communication)]
    [InlineData(Errno.TimedOut)]
    [InlineData(Errno.NoNetwork)]
    [InlineData(Errno.NetworkUnreachable)]
    public async Task An_outage_or_conflict_is_retried_about_every_second_until_the_timeout(Errno why)
    {
        var began = _clock.Now;
        _send = _ => throw new TransferFault(Head, why, "failed");

        Assert.Equal(why, (await Assert.ThrowsAsync<EosException>(RunAsync)).Why);

        Assert.InRange((_clock.Now - began).TotalSeconds, 30, 31.1);
        Assert.Equal(TimeSpan.Zero, _delays[0]);
        Assert.InRange(_delays.Max().TotalSeconds, 0.5, 1.05);
    }

    [Theory]
    [InlineData(Errno.QuotaExceeded, true, 1)]
    [InlineData(Errno.NoSpace, true, 2)]
    [InlineData(Errno.InputOutput, true, 13)]
    [InlineData(Errno.AccessDenied, true, 13)]
    [InlineData(Errno.AccessDenied, false, 1)]
    [InlineData(Errno.NoSpace, false, 1)]
    [InlineData(Errno.NoEntry, false, 13)]
    public async Task Other_errors_get_a_fixed_number_of_attempts(Errno why, bool isFromDataServer, int attempts)
    {
        _openError = () => isFromDataServer ? null : new EosException(why, "failed");
        _send = _ => throw new TransferFault(Head, why, "failed");

        Assert.Equal(why, (await Assert.ThrowsAsync<EosException>(RunAsync)).Why);

        Assert.Equal(attempts, _opens.Count);
    }

    [Theory]
    [InlineData(Errno.TimedOut, 0, true)]
    [InlineData(Errno.Communication, 10, true)]
    [InlineData(Errno.Communication, 3600, true)]
    [InlineData(Errno.Communication, 0, false)]
    [InlineData(Errno.TryAgain, 10, false)]
    public async Task A_silent_server_is_avoided_by_the_next_attempt_which_begins_at_once(
        Errno why,
        int seconds,
        bool isAvoided
    )
    {
        _send = _ =>
        {
            _send = _ => { };
            _clock.Advance(TimeSpan.FromSeconds(seconds));
            throw new TransferFault(Head, why, "failed");
        };

        await RunAsync();

        Assert.Equal([TimeSpan.Zero], _delays);
        Assert.Equal(isAvoided, _opens[1].ByUpdate.Contains(Head));
        Assert.Equal(Head, Assert.Single(_opens[1].ByUpload));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public async Task A_truncation_whose_response_is_lost_is_never_repeated(int laterUpdates, bool isKnown)
    {
        var sends = 0;
        _send = open =>
        {
            sends++;
            Assert.IsType<FstProtocol.Committed>(_eos.Commit(open, 1));
            for (var i = 0; i < laterUpdates; i++)
                Assert.IsType<FstProtocol.Committed>(_eos.Commit(Open(), 2));
            throw new TransferFault(Head, Errno.Communication, "the response is lost");
        };

        var error = await Record.ExceptionAsync(RunAsync);

        Assert.Equal((1, isKnown ? null : UpdateAttempt.UnknownResize), (sends, error?.Message));
    }

    Task<OpenedAttempt?> IUpdateWriter.OpenAsync(AvoidedFilesystems avoided)
    {
        _opens.Add(avoided);
        if (_openError() is { } error)
            throw error;

        var open = Open();
        return Task.FromResult<OpenedAttempt?>(OpenedAttempt.Of(open, () =>
            {
                _send(open);
                return Task.CompletedTask;
            }));
    }

    private Redirect Open() => Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, F)));

    private Task RunAsync()
    {
        var retries = new TransferRetryPolicy(TransferRetryPolicy.DefaultTimeout)
        {
            Clock = _clock,
            Pause = time =>
            {
                _delays.Add(time);
                _clock.Advance(time);
                return Task.CompletedTask;
            },
        };
        return new UpdateCommit(this, retries).RunAsync();
    }
}
