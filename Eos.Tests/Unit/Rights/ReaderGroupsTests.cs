using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Checks which entries a laptop gets in the folder <c>Private files</c>.</summary>
public sealed class ReaderGroupsTests
{
    private const string Home = $"{Homes}/ann";

    private readonly LabInMemory _lab = new();

    public ReaderGroupsTests() => _lab.Eos.HasRoster = true;

    [Theory]
    [InlineData(Home)]
    [InlineData(Lab)]
    public void New_entries_are_open_and_closed_ones_are_private_whether_or_not_their_folder_is_shared(string top)
    {
        _lab.Mkdir(Ann, $"{top}/p");
        foreach (var name in new[] { "open", "closed" })
        {
            _lab.Put(Ann, $"{top}/p/{name}.txt");
            _lab.Mkdir(Ann, $"{top}/p/{name}");
        }
        _lab.Run(Ann, $"share close {top}/p/closed");
        _lab.Run(Ann, $"share close {top}/p/closed.txt");
        Assert.Equal(["closed", "closed.txt"], PrivateIn($"{top}/p"));

        _lab.Run(Ann, $"share add {top}/p --with=cem");
        Assert.Equal(["closed", "closed.txt"], PrivateIn($"{top}/p"));

        _lab.Run(Ann, $"share open {top}/p/closed");
        _lab.Run(Ann, $"share open {top}/p/closed.txt");
        Assert.Empty(PrivateIn($"{top}/p"));
    }

    [Fact]
    public void Another_group_or_a_denial_makes_an_entry_private()
    {
        foreach (var name in new[] { "denied", "regrouped", "same" })
            _lab.Mkdir(Ann, $"{Lab}/{name}");
        _lab.Eos.Must(head => new ChangeOwner(head, $"{Lab}/regrouped", "", "4242", false));
        Set($"{Lab}/denied", "sys.acl", $"u:{Bob}:!r");
        _lab.Mkdir(Ann, $"{Lab}/denied/inherits");

        Assert.Equal(["denied", "regrouped"], PrivateIn(Lab));
        Assert.Empty(PrivateIn($"{Lab}/denied"));
    }

    [Fact]
    public void A_mode_that_every_new_file_gets_is_not_private()
    {
        _lab.Mkdir(Ann, $"{Lab}/p");
        Set($"{Lab}/p", "sys.posix.default", "u::rwx,g::r-x,o::---");
        _lab.Put(Ann, $"{Lab}/p/new");
        _lab.Put(Ann, $"{Lab}/p/closed", "600");

        Assert.Equal(["closed"], PrivateIn($"{Lab}/p"));
    }

    private void Set(string path, string key, string value) =>
        _lab.Eos.Must(head => new ChangeAttributes(head, path, NoOptions.Add(key, value), "", false));

    private string[] PrivateIn(string path)
    {
        var head = _lab.Eos.Head(Ann);
        var request = new List(head with { Claim = head.Claim with { IsSyncClient = true } }, path, "", Long: true);
        _lab.Eos.Settle();
        var listing = Assert.IsType<Listing>(_lab.Eos.Do(request));
        return [.. listing.Entries.Where(entry => entry.Sync!.IsPrivate).Select(entry => entry.Name)];
    }
}
