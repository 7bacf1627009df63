using System.Runtime.CompilerServices;
using Eos.Cli;
using Eos.Cli.Commands;
using Eos.Cli.Shell;
using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Cli;

/// <summary>`ns check` after one whose client or connection has ended, over a namespace in memory.</summary>
public sealed class InterruptedCheckTests : IGatewayLink
{
    private readonly NamespaceInMemory _eos = new();
    private readonly StoppedClock _clock = new();
    private readonly List<string> _begunAfter = [];

    /// <summary>The connection breaks after the first part at or behind this position.</summary>
    private string? _breaksAt;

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
    public async Task The_next_one_goes_on_and_prints_what_a_whole_one_does()
    {
        var whole = await CheckAsync();
        Assert.Contains("/eos/dev/a: ", whole.Output);
        Assert.Contains("/eos/dev/a: ", (await CheckAsync(breaksAt: "/eos/dev/c")).Output);
        await CheckAsync(breaksAt: "files:");
        var rest = await CheckAsync();

        Assert.Equal((whole.Code, whole.Output), (rest.Code, rest.Output));
        Assert.StartsWith("info: an interrupted check goes on after 6 files", rest.Error);
        Assert.Equal(whole, await CheckAsync());
        Assert.Matches("^,,/eos/dev/[c-f][^,]*,files:[^,]*,$", string.Join(',', _begunAfter));
    }

    [Theory]
    [InlineData("--anew")]
    [InlineData("old")]
    [InlineData("unreadable")]
    public async Task A_position_that_is_not_wanted_is_not_used(string why)
    {
        var whole = await CheckAsync();
        Assert.Contains("--after", (await CheckAsync(breaksAt: "/eos/dev/c")).Error);
        if (why == "old")
            _clock.Advance(CheckProgress.Life + TimeSpan.FromMinutes(1));
        if (why == "unreadable")
            await new EosClient(this, Claim.Nobody).SetAttributesAsync("/", [new(CheckProgress.Key, "{\"At\":7")]);

        Assert.Equal(whole, await CheckAsync(null, why == "--anew" ? [why] : []));
        Assert.Equal("", _begunAfter[^1]);
        Assert.DoesNotContain(CheckProgress.Key, (await new EosClient(this, Claim.Nobody).AttributesAsync("/")).Keys);
    }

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
            _clock.Advance(CheckProgress.StoreEvery);
            yield return part;
            if (_breaksAt is not null && string.CompareOrdinal(part.At, _breaksAt) >= 0)
                yield break;
        }
        yield return answer;
    }

    ValueTask IAsyncDisposable.DisposeAsync() => ValueTask.CompletedTask;

    private async Task<Outcome> CheckAsync(string? breaksAt = null, params string[] words)
    {
        _breaksAt = breaksAt;
        var (output, error) = (new StringWriter(), new StringWriter());
        var terminal = new Terminal(output, error, Stream.Null, Stream.Null, false, false);
        await using var session = new Session(
            terminal,
            options => new EosClient(this, options.Claim),
            Names.OfThisMachine
        )
        {
            Clock = _clock,
        };
        var code = await new CommandLine(session, "ns").RunAsync(["ns", "check", .. words], inShell: false, default);
        return new Outcome(code, output.ToString(), error.ToString());
    }
}
