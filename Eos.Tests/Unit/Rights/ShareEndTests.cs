using Eos.Host;
using Eos.Identity;
using Eos.Instance;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests what remains of a share that has ended.</summary>
public sealed class ShareEndTests
{
    private const string Top = $"{Homes}/ann/top";

    private readonly LabInMemory _lab = new();

    public ShareEndTests() => _lab.Mkdir(Ann, Top);

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public void The_next_expiry_is_that_of_the_first_share_that_has_not_expired()
    {
        _lab.Run(Ann, $"share add {Top} --with=lab");
        _lab.Run(Ann, $"share add {Top} --with=bob --expires=3h");
        _lab.Run(Ann, $"share add {Top} --with=cem --expires=1h");
        var table = ShareTable.Of(Eos.Instance.State);

        Assert.Equal(
            [1, 2, null],
            new[] { 0, 1, 3 }.Select(hours =>
                table.ExpiringAfter(Eos.Now + TimeSpan.FromHours(hours)).FirstOrDefault() is { } next
                    ? Math.Round((next.Expires - Eos.Now.Seconds) / 3600.0) - hours
                    : (double?)null
            )
        );
    }

    [Fact]
    public void A_share_without_access_is_listed_with_the_path_at_which_it_was_made()
    {
        const string odd = $"{Lab}/100%20\u00e4";
        _lab.Mkdir(Bob, odd);
        _lab.Run(Ann, $"share add {Top} --with=cem");
        _lab.Run(Ann, $"share add {odd} --with=cem");

        _lab.Remove(Ann, Top);
        _lab.Run(Root, "team leave lab ann");
        Eos.Must(h => new Rename(h, odd, $"{Lab}/confidential", false), Bob);

        Assert.Equal(
            [$"{Top} deleted", $"{odd} inactive"],
            _lab.Run(Ann, "share ls").Records.Select(row => $"{row["path"]} {row["state"]}").Order()
        );
    }

    [Theory]
    [InlineData($"share rm {Top} --with=cem")]
    [InlineData($"share add {Top} --with=cem")]
    public void A_restore_does_not_bring_back_a_share_that_was_removed_or_narrowed(string command)
    {
        var kept = _lab.Run(Ann, $"share add {Top} --with=bob").Records[0]["id"];
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
        var backup = Eos.Instance.State;
        _lab.Run(Ann, command);

        Assert.Equal([kept], SharesAfterRestore(backup, Summarize()));
    }

    [Fact]
    public void The_summary_of_a_node_that_was_away_does_not_end_newer_shares()
    {
        var outdated = Summarize();
        Eos.Now += TimeSpan.FromMinutes(1);
        var id = _lab.Run(Ann, $"share add {Top} --with=cem").Records[0]["id"];

        Assert.Equal([id], SharesAfterRestore(Eos.Instance.State, outdated));
    }

    private static IEnumerable<string?> SharesAfterRestore(InstanceState backup, AccountSummary summary)
    {
        var ended = summary.ReapplyTo(backup).Values.Where(row => row.Value is null);
        return ShareTable
            .Of(backup)
            .All.Select(share => share.Id)
            .Except(ended.Select(row => InstanceRows.Split(row.Key).Key));
    }

    private AccountSummary Summarize() =>
        AccountSummary.Decode(AccountSummary.Of(Eos.Instance.State, "first", Eos.Now).Encode())!;
}
