using System.Runtime.CompilerServices;
using Eos.Cli;
using Eos.Cli.Commands;
using Eos.Cli.Shell;
using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests resuming <c>ns check</c> after its client or connection was lost.</summary>
public sealed class InterruptedCheckTests : IGatewayLink
{
    private readonly NamespaceInMemory _eos = new();
    private readonly StoppedClock _clock = new();
    private readonly List<string> _begunAfter = [];
    private int _checks;

    /// <summary>The connection breaks after the first partial response that matches this predicate.</summary>
    private Func<TreePart, bool>? _breaksAt;

    /// <summary>A callback that runs once, after a check has processed some files and saved its position.</summary>
    private Func<Task>? _meanwhile;

    public InterruptedCheckTests()
    {
        _eos.Configure("walk-pause = 10ms\nwalk-width = 1");
        _eos.Meanwhile = () => _eos.Now += TimeSpan.FromMilliseconds(10);
        foreach (var directory in "abcdef")
        {
            _eos.Must(h => new MakeDirectory(h, $"/eos/dev/{directory}", true, null));
            _eos.Put($"/eos/dev/{directory}/f");
        }
        _eos.Settle();
        foreach (var path in new[] { "/eos/dev/a", "/eos/dev/f" })
        {
            var id = Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, path))).Directory.Id;
            _eos.Damage(id, s => s with { Counts = s.Counts with { Files = 7 } });
        }
    }

    public TransferSettings Transfer { get; } =
        TransferSettings.From(new Settings(Settings.Reference, "eos.client.transfer"));

    [Fact]
    public async Task An_interrupted_check_resumes_and_prints_the_same_as_a_full_check()
    {
        var whole = await CheckAsync();
        Assert.Contains("/eos/dev/a: ", whole.Output);
        var first = await CheckAsync(breaksAt: part => !part.Faults.IsEmpty);
        Assert.Matches("^/eos/dev/[af]: ", first.Output);
        await CheckAsync(breaksAt: part => !part.At.StartsWith("slot:", StringComparison.Ordinal));
        var rest = await CheckAsync();

        Assert.Equal((whole.Code, whole.Output), (rest.Code, rest.Output));
        Assert.StartsWith("info: resuming an interrupted check after 6 files", rest.Error);
        Assert.Equal(whole, await CheckAsync());
        Assert.Matches("^,,slot:[^,]*,files:[^,]*,$", string.Join(',', _begunAfter));
    }

    [Theory]
    [InlineData("--restart")]
    [InlineData("--anew")]
    [InlineData("old")]
    [InlineData("unreadable")]
    public async Task The_saved_position_is_ignored_on_restart_or_if_it_is_expired_or_corrupt(string why)
    {
        var whole = await CheckAsync();
        Assert.Contains("--after", (await CheckAsync(breaksAt: HasFiles)).Error);
        if (why == "old")
            _clock.Advance(CheckProgress.MaxAge + TimeSpan.FromMinutes(1));
        if (why == "unreadable")
            await new EosClient(this, Claim.Nobody).SetAttributesAsync("/", [new(CheckProgress.Key, "{\"At\":7")]);

        Assert.Equal(whole, await CheckAsync(null, why[0] == '-' ? [why] : []));
        Assert.Equal("", _begunAfter[^1]);
        Assert.DoesNotContain(CheckProgress.Key, (await new EosClient(this, Claim.Nobody).AttributesAsync("/")).Keys);
    }

    [Fact]
    public async Task A_second_check_does_not_change_the_position_of_a_running_check()
    {
        var whole = await CheckAsync();
        var client = new EosClient(this, Claim.Nobody);
        _meanwhile = async () =>
        {
            var stored = (await client.AttributesAsync("/"))[CheckProgress.Key];
            var second = await CheckAsync();

            Assert.Equal((whole.Output, ""), (second.Output, _begunAfter[^1]));
            Assert.StartsWith($"info: another check is running (process {Environment.ProcessId} on ", second.Error);
            Assert.Equal(stored, (await client.AttributesAsync("/"))[CheckProgress.Key]);
        };

        Assert.Equal(whole, await CheckAsync());
        Assert.Null(_meanwhile);
    }

    [Fact]
    public async Task A_check_that_stops_saving_its_position_is_taken_over()
    {
        _meanwhile = async () =>
        {
            _clock.Advance(2 * (CheckProgress.DefaultSaveInterval + CheckProgress.Grace));
            Assert.StartsWith("info: resuming an interrupted check", (await CheckAsync()).Error);
        };

        await CheckAsync();
        Assert.Null(_meanwhile);
    }

    [Fact]
    public async Task Each_slot_range_has_its_own_saved_position()
    {
        var whole = await CheckAsync(null, "--slots", "1-4095");
        await CheckAsync(HasFiles, "--slots", "1-4095");
        Assert.DoesNotContain("resuming", (await CheckAsync()).Error);

        Assert.Equal(whole.Output, (await CheckAsync(null, "--slots", "1-4095")).Output);
        Assert.StartsWith("1-4095@slot:", _begunAfter[^1]);
        Assert.Contains("'5' is not a range of slots within 0-4095", (await CheckAsync(null, "--slots", "5")).Error);
        Assert.Contains(
            "does not belong to the --slots range",
            (await CheckAsync(null, "--slots", "1-2", "--after", "/eos")).Error
        );
    }

    [Fact]
    public async Task A_sample_reports_its_slots_and_is_resumed_as_a_sample()
    {
        Assert.Contains("ns check: 6 files", (await CheckAsync(null, "--sample", "100%")).Output);
        Assert.Contains("the sample is slots", (await CheckAsync(null, "--sample", "0.5")).Error);
        Assert.Contains("--after '0-4095-sample@slot:", (await CheckAsync(HasFiles, "--sample", "100")).Error);

        await CheckAsync(null, "--after", "0-40-sample@slot:7");
        Assert.Equal("0-40-sample@slot:7", _begunAfter[^1]);
    }

    [Theory]
    [InlineData("0", "must be a percentage")]
    [InlineData("101", "must be a percentage")]
    [InlineData("NaN", "must be a percentage")]
    [InlineData("1 --slots 1-2", "cannot be combined")]
    [InlineData("1 --after slot:7", "cannot be combined")]
    public async Task An_invalid_sample_is_rejected(string arguments, string error) =>
        Assert.Contains(error, (await CheckAsync(null, ["--sample", .. arguments.Split(' ')])).Error);

    public async IAsyncEnumerable<IReply> AskAsync(IRequest request, [EnumeratorCancellation] CancellationToken cancel)
    {
        await Task.CompletedTask;
        _eos.Parts.Clear();
        var answer = _eos.Do(head =>
            request switch
            {
                CheckNamespace check => check with { Head = head },
                ReadAttributes read => read with { Head = head },
                ChangeAttributes change => change with { Head = head },
                _ => ((Administer)request) with { Head = head },
            }
        );
        if (request is CheckNamespace { After: var after })
            _begunAfter.Add(after);
        foreach (var part in _eos.Parts.ToList())
        {
            if (_checks == 1) // A second check must not make the first one seem stalled.
                _clock.Advance(CheckProgress.DefaultSaveInterval);
            yield return part;
            if (HasFiles(part) && Interlocked.Exchange(ref _meanwhile, null) is { } meanwhile)
                await meanwhile();
            if (_breaksAt?.Invoke(part) == true)
                yield break;
        }
        yield return answer;
    }

    ValueTask IAsyncDisposable.DisposeAsync() => ValueTask.CompletedTask;

    private static bool HasFiles(TreePart part) => part.Files >= 2;

    private async Task<Outcome> CheckAsync(Func<TreePart, bool>? breaksAt = null, params string[] args)
    {
        _breaksAt = breaksAt;
        var (output, error) = (new StringWriter(), new StringWriter());
        var terminal = new Terminal(output, error, Stream.Null, Stream.Null, false, false);
        await using var session = new Session(terminal, options => new EosClient(this, options.Claim), Names.Local)
        {
            Clock = _clock,
        };
        _checks++;
        var code = await new CommandLine(session, "ns").RunAsync(["ns", "check", .. args], inShell: false, default);
        _checks--;
        return new Outcome(code, output.ToString(), error.ToString());
    }
}
