using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;

namespace Eos.Tests.Processes;

public sealed class ProtocolModelTests
{
    /// <summary>The smoke suite runs the first seed.</summary>
    [FuseFact("python3", "xrdcp", "zstdcat")]
    public Task All_interfaces_agree_with_one_model() => RunAsync(first: 2, count: 5);

    [FuseFact("python3", "xrdcp", "zstdcat")]
    public Task Every_protocol_agrees_with_the_model_for_one_seed() => RunAsync(first: 1, count: 1);

    [FuseFact("python3", "xrdcp")]
    public Task Deletions_by_every_interface_go_to_the_bin_of_the_team() =>
        Seeds.RunAsync(async seed =>
        {
            var outcome = await ProtocolModel.RunTeamBinsAsync(seed);
            Assert.True(outcome.Code == 0, outcome.Output + outcome.Error);
        });

    [FuseFact("python3", "xrdcp", "setpriv")]
    public Task Shares_and_moves_into_a_team_agree_with_the_model() =>
        Seeds.RunAsync(async seed =>
        {
            var outcome = await ProtocolModel.RunSharesAsync(seed);
            Assert.True(outcome.Code == 0, outcome.Output + outcome.Error);
        });

    [FuseFact("python3")]
    public async Task A_mount_stops_listing_a_share_within_two_seconds_of_its_removal_or_expiry()
    {
        var outcome = await ProtocolModel.RunShareEndsAsync();
        Assert.True(outcome.Code == 0, outcome.Output + outcome.Error);
    }

    [FuseFact("python3", "setpriv", "rsync", "vim")]
    public Task Saves_by_vim_sed_rsync_and_WebDAV_change_no_access() => SaveAsync("vim sed rsync webdav chmod");

    [FuseFact("python3", "setpriv", "soffice")]
    public Task A_share_survives_a_save_by_LibreOffice() => SaveAsync("soffice");

    private static async Task SaveAsync(string programs)
    {
        var outcome = await ProtocolModel.RunSavesAsync(programs);
        Assert.True(outcome.Code == 0, outcome.Output + outcome.Error);
    }

    /// <summary>The script runs consecutive seeds on one node, and names the one that fails.</summary>
    private static async Task RunAsync(int first, int count)
    {
        foreach (var seed in Seeds.Range(1, first))
        {
            var outcome = await ProtocolModel.RunAsync(seed, $"{count}");
            Assert.True(outcome.Code == 0, outcome.Output + outcome.Error);
        }
    }
}
