using Eos.Cli.Commands;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Unit.Accounts.Lab;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests <c>acl -R</c> and <c>chmod</c> in trees with several owners.</summary>
public sealed class SharedTreeTests
{
    private const string Project = $"{Home}/project";

    private readonly Lab _lab = new();

    [Fact]
    public async Task The_sharer_grants_and_removes_rights_in_a_subdirectory_of_a_colleague()
    {
        await _lab.MustRunAsync(Ann, $"mkdir {Project}");
        await _lab.MustRunAsync(Ann, $"acl u:bob=x {Home}");
        await _lab.MustRunAsync(Ann, $"acl -R u:bob=rwx {Project}");
        await _lab.MustRunAsync(Bob, $"mkdir -p {Project}/sub/deep");

        await _lab.MustRunAsync(Ann, $"acl -R u:7=rx {Project}");
        Assert.Contains("u:7:rx", AclOf($"{Project}/sub/deep"));

        await _lab.MustRunAsync(Ann, $"acl -R u:7= {Project}");
        await _lab.MustRunAsync(Ann, $"acl -R u:bob= {Project}");
        Assert.DoesNotContain("u:7:", AclOf($"{Project}/sub/deep"));
        Assert.NotEqual(0, (await _lab.RunAsync(Bob, $"ls {Project}/sub")).Code);
    }

    [Fact]
    public async Task Acl_does_not_open_a_private_subdirectory_or_a_tree_of_another_owner()
    {
        await _lab.MustRunAsync(Ann, $"mkdir {Team}/a");
        await _lab.MustRunAsync(Bob, $"mkdir -p {Team}/a/open/sub {Team}/a/private");
        await _lab.MustRunAsync(Bob, $"chmod 700 {Team}/a/private");

        Assert.NotEqual(0, (await _lab.RunAsync(Ann, $"acl -R u:8=rx {Team}/a/open")).Code);
        Assert.NotEqual(0, (await _lab.RunAsync(Ann, $"acl -R u:7=rx {Team}/a")).Code);

        Assert.Equal("u:7:rx", AclOf($"{Team}/a/open/sub"));
        Assert.Equal("", AclOf($"{Team}/a/private"));
    }

    [Fact]
    public async Task A_symbolic_mode_changes_directories_and_with_an_option_files_but_no_link_targets()
    {
        await _lab.MustRunAsync(Ann, $"mkdir -p {Project}/sub");
        string[] files = [$"{Project}/sub/data", $"{Project}/run", $"{Home}/outside"];
        foreach (var file in files)
        {
            _lab.Eos.Put(file, Ann);
            await _lab.MustRunAsync(Ann, $"chmod {(file == files[1] ? "700" : "600")} {file}");
        }
        _lab.Eos.Must(h => new MakeLink(h, $"{Project}/link", files[2], false), Ann);
        await _lab.MustRunAsync(Ann, $"chmod 4700 {Project}/sub");

        await _lab.MustRunAsync(Ann, $"chmod -r g+rX {Project}");
        Assert.Equal(["2750", "750", "600"], new[] { Project, $"{Project}/sub", files[0] }.Select(ModeOf));

        await _lab.MustRunAsync(Ann, $"chmod -r --files g+rwX {Project}");
        Assert.Equal(["660", "770", "600"], files.Select(ModeOf));

        await _lab.MustRunAsync(Ann, $"chmod -r --files 400 {Project}");
        Assert.Equal(["400", "400", "600"], files.Select(ModeOf));
    }

    [Fact]
    public async Task A_recursive_chmod_reports_an_entry_of_a_colleague_only_if_it_differs()
    {
        await _lab.MustRunAsync(Ann, $"mkdir {Team}/a");
        _lab.Eos.Put($"{Team}/a/of-bob", Bob);
        _lab.Eos.Put($"{Team}/a/own", Ann);
        await _lab.MustRunAsync(Ann, $"chmod -r --files g+rwX {Team}/a");

        var outcome = await _lab.RunAsync(Ann, $"chmod -r --files o+r {Team}/a");

        Assert.Equal(1, outcome.Code);
        Assert.Contains("of-bob", outcome.Error);
        Assert.Equal("664", ModeOf($"{Team}/a/own"));
    }

    [Theory]
    [InlineData("g+rwX", "600", false, "660")]
    [InlineData("g+rwX", "600", true, "670")]
    [InlineData("a=rX,u+w", "711", false, "755")]
    [InlineData("go=", "777", false, "700")]
    [InlineData("g=u-w", "700", false, "750")]
    [InlineData("+t", "777", true, "1777")]
    [InlineData("u=r", "1777", true, "1477")]
    public void Symbolic_modes_follow_POSIX(string text, string before, bool isDirectory, string after) =>
        Assert.Equal(after, Convert.ToString(SymbolicMode.Apply(text, Convert.ToUInt32(before, 8), isDirectory), 8));

    [Fact]
    public void A_symbolic_mode_changes_only_the_classes_that_it_names() => Seeds.ForAll(500, random =>
        {
            var (who, mode) = (random.Next(3), (uint)random.Next(0x200));
            var text = $"{"ogu"[who]}{"+-="[random.Next(3)]}{new string(random.GetItems<char>("rwxX", 2))}";

            Assert.True(SymbolicMode.IsValid(text));
            Assert.Equal(0u, (SymbolicMode.Apply(text, mode, random.Next(2) == 0) ^ mode) & ~(7u << (3 * who)));
        });

    private string AclOf(string path) => Assert.IsType<AclListing>(_lab.Eos.Do(h => new ReadAcl(h, path))).User;

    private string ModeOf(string path) =>
        Convert.ToString(Assert.IsType<Status>(_lab.Eos.Do(h => new Stat(h, path))).Entry.Attributes.Mode, 8);
}
