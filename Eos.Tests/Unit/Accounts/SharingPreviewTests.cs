using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests what a user is told before a move or a link, and why a private file cannot be moved.</summary>
public sealed class SharingPreviewTests
{
    private const string Team = LabInMemory.Lab,
        Home = $"{Homes}/ann",
        Paper = $"{Team}/top/paper";

    private readonly LabInMemory _lab = new();

    public SharingPreviewTests()
    {
        _lab.Run(Root, "space config default space.token.generation=1");
        foreach (var path in (string[])[$"{Team}/top", Paper, $"{Paper}/figures", $"{Team}/other", $"{Home}/inbox"])
            _lab.Mkdir(Ann, path);
        _lab.Put(Ann, $"{Paper}/text");
    }

    [Theory]
    [InlineData(Bob, $"{Paper} --link", "a link of bob")]
    [InlineData(Bob, $"{Team}/top --link", "a link of bob")]
    [InlineData(Bob, $"{Paper}/figures --upload=1M", "a link of bob")]
    [InlineData(Bob, $"{Paper}/text --with=cem", "the share of bob with cem")]
    [InlineData(Bob, $"{Team}/other --link", null)]
    [InlineData(Ann, $"{Paper} --link", null)]
    public void A_move_out_of_a_team_names_the_team_and_the_shares_that_end(uint uid, string share, string? named)
    {
        _lab.Run(uid, $"share add {share}");

        var lines = _lab.Run(Ann, $"preview move {Team}/top {Home}/new-name paper").Lines;

        Assert.StartsWith("this takes paper away from the team lab", lines[0]);
        Assert.Equal(named is null ? null : $"this ends access by {named}", lines.ElementAtOrDefault(1));
        Assert.Empty(_lab.Run(Ann, $"preview move {Team}/top {Team}/other paper").Lines);
    }

    [Fact]
    public void A_move_counts_all_its_entries_against_the_quota_of_the_target()
    {
        _lab.Run(Root, "team add small ann --quota=0.2K");
        foreach (var name in (string[])["a", "b", "inbox/c"])
            _lab.Eos.Put($"{Home}/{name}", Ann, 80);
        _lab.Eos.Settle();
        const string move = $"preview move {Home} /eos/dev/teams/small";

        Assert.Empty(_lab.Run(Ann, $"{move} a").Lines);
        Assert.Contains("in 3 files exceeds the quota", Assert.Single(_lab.Run(Ann, $"{move} a b inbox").Lines));
    }

    [Fact]
    public void An_outsider_learns_nothing_from_a_preview()
    {
        Assert.Equal(Errno.AccessDenied, _lab.Fails(Cem, $"preview move {Team}/top {Homes}/cem paper"));
        Assert.Equal(Errno.AccessDenied, _lab.Fails(Cem, $"preview link {Paper} --upload"));
    }

    [Theory]
    [InlineData($"{Home}/inbox --link", $"{Home}/inbox --upload=1M", true)]
    [InlineData($"{Home} --link", $"{Home}/inbox --upload=1M", true)]
    [InlineData($"{Home}/inbox --upload=1M", $"{Home}/inbox --link", true)]
    [InlineData($"{Home}/inbox --upload=1M", $"{Home} --link", true)]
    [InlineData($"{Home}/inbox --upload=1M", $"{Home}/inbox --upload=2M", false)]
    [InlineData($"{Home}/inbox --with=bob", $"{Home}/inbox --upload=1M", false)]
    [InlineData($"{Home}/inbox --upload=1M", $"{Paper} --link", false)]
    public void The_second_link_warns_if_the_two_publish_uploads(string first, string second, bool warns)
    {
        _lab.Run(Ann, $"share add {first}");

        var lines = _lab.Run(Ann, $"share add {second}").Lines;

        Assert.Equal(warns, lines.Any(line => line.StartsWith("warning: ", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_link_does_not_warn_of_uploads_to_a_private_directory_below_it()
    {
        _lab.Chmod($"{Home}/inbox", "700");
        _lab.Run(Ann, $"share add {Home}/inbox --upload=1M");

        Assert.Empty(_lab.Run(Ann, $"preview link {Home}").Lines);
    }

    [Fact]
    public void A_recipient_is_told_that_a_file_is_private_and_not_that_the_directory_is_read_only()
    {
        const string file = $"{Home}/inbox/diary";
        _lab.Put(Ann, file, "600");
        _lab.Run(Ann, $"share add {Home}/inbox --with=Cem --write");

        var removal = _lab.Eos.Do(head => new RemoveFile(head, file), Cem);
        var rename = _lab.Eos.Do(head => new Rename(head, file, $"{file}2", false), Cem);

        Assert.All([removal, rename], answer => Assert.Contains("is private", Assert.IsType<Refused>(answer).Text));
    }
}
