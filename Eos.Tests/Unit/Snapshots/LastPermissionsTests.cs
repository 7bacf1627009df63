using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Ann's file <c>d/f</c> is open to everybody in the snapshot, and changes afterward.</summary>
public class LastPermissionsTests
{
    private const string Open = "/eos/dev/open",
        Old = $"{Open}/.snap/s";

    private readonly LabInMemory _lab = new();
    private readonly SnapshotsInMemory _tree;

    public LastPermissionsTests()
    {
        _lab.Mkdir(Root, Open, "777");
        Eos.Must(head => new ChangeAttributes(head, Open, NoOptions.Add("sys.permissions", "posix"), "", false));
        _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
        Run(Ann, "mkdir d 777; put d/f 644");
        Run(Bob, "put d/his 644");
        _tree.Create("s");
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData("chmod d/f 600; rm d/f")]
    [InlineData("chmod d/f 600; rm d/f; put d/f 644")]
    [InlineData("chmod d/f 600; mv d/f d/g; put d/g 644")]
    [InlineData("chmod d/f 600; put g 644; mv g d/f")]
    [InlineData("deny d/f; rm d/f")]
    [InlineData("put d/f 644; chmod d/f 600; rm d/f; put d/f 644; rm d/f")]
    [InlineData("mv d/f g; put g 600")]
    [InlineData("mv d/f g; put g 600; rm g")]
    [InlineData("put d/f 644; mv d/f ~ann/f")]
    [InlineData("ln d/f g; rm d/f; chmod g 600; rm g")]
    [InlineData("ln d/f ~ann/f; rm d/f")]
    [InlineData("mv d/f ~ann/f")]
    [InlineData("mv d/f ~ann/f; mv ~ann/f ~ann/g; rm ~ann/g")]
    [InlineData("mkdir e 755; mv d/f e/f; chmod e 700; rm e")]
    [InlineData("mkdir e 755; mv d/f e/f; mv e ~ann/e; rm ~ann/e")]
    [InlineData("chmod d 700; rm d")]
    [InlineData("mv d ~ann/d")]
    [InlineData("mv d ~ann/d; rm ~ann/d")]
    public void A_file_that_became_private_stays_closed_except_to_its_owner_and_root(string changes)
    {
        Run(Ann, changes);
        Assert.Equal([Root, Ann], ReadersOf("d/f"));
        EmptyBin();
        Assert.Equal([Root, Ann], ReadersOf("d/f"));
    }

    [Theory]
    [InlineData(Ann, "rm d")]
    [InlineData(Ann, "chmod d/f 600; mv d/f g; chmod g 644; rm g")]
    [InlineData(Ann, "mv d/f ~ann/f; mv ~ann/f g; rm g")]
    [InlineData(Ann, "mv d ~ann/d; mv ~ann/d e; rm e")]
    [InlineData(Ann, "mkdir e 755; mv d/f e/f; rm e")]
    [InlineData(Ann, "put g 600; mv d/f g; rm g")]
    [InlineData(Bob, "mv d/f ~bob/f")]
    [InlineData(Bob, "mv d ~bob/d")]
    [InlineData(Bob, "rm d/f; put d/f 600; rm d/f")]
    public void A_file_that_its_owner_left_open_stays_open(uint user, string changes)
    {
        Run(user, changes);
        EmptyBin();
        Assert.Equal([Root, Ann, Bob, Cem], ReadersOf("d/f"));
    }

    [Fact]
    public void A_closed_folder_shows_a_user_nothing_but_the_own_files()
    {
        var id = Assert.IsType<Status>(Eos.Do(head => new Stat(head, $"{Old}/d"))).Entry.Id;
        Run(Ann, "chmod d 700; rm d");

        Assert.Equal([Root, Ann, Bob], ReadersOf("d/his"));
        Assert.Equal(Errno.AccessDenied, Eos.Refusal(head => new List(head, $"{Old}/d", "", false), Bob));
        Assert.Equal(Errno.AccessDenied, Eos.Refusal(head => new Stat(head, $"{Old}/d/f"), Bob));
        Assert.Equal(Errno.NoEntry, Eos.Refusal(head => new Stat(head, $"cid:{id}"), Bob));
        Eos.Do(head => new Find(head, Old, "", new()), Bob);
        Assert.DoesNotContain(Eos.Parts.SelectMany(part => part.Rows), row => row.Path.EndsWith("/f"));
    }

    [Fact]
    public void The_owner_of_that_time_reads_a_file_that_ended_as_that_of_another_user()
    {
        Eos.Must(head => new ChangeOwner(head, $"{Open}/d/f", $"{Bob}", "", false));
        Run(Bob, "chmod d/f 600; rm d/f");
        Assert.Equal([Root, Ann, Bob], ReadersOf("d/f"));
    }

    [Fact]
    public void Repeated_overwrites_add_no_rows()
    {
        Run(Ann, "put d/f 644; put g 644");
        var rows = Eos.Rows.UndoCount;
        Run(Ann, "put d/f 644; put d/f 644; put g 644; mv g d/f");
        Assert.Equal(rows, Eos.Rows.UndoCount);
    }

    [Fact]
    public void Without_departures_as_in_format_6_the_mode_of_a_preserved_file_counts()
    {
        Run(Ann, "chmod d/f 600; rm d/f");
        foreach (var key in Departures())
            Eos.Rows.Apply(default, [new(UndoRows.Index, key, SystemProtocol.IndexChange.Delete, default, 0)]);

        Assert.Empty(Departures());
        Assert.Equal([Root, Ann], ReadersOf("d/f"));

        IEnumerable<ReadOnlyMemory<byte>> Departures() =>
            Eos
                .Rows.Scan(UndoRows.Index, UndoKeys.Rows(_tree.Mark), default, 100)
                .Rows.Skip(1)
                .Select(row => row.Key)
                .Where(key => UndoKeys.IsDeparture(key.Span));
    }

    private static string PathOf(string name) => name[0] == '~' ? $"{Homes}/{name[1..]}" : $"{Open}/{name}";

    private uint[] ReadersOf(string name) =>
        Array.FindAll([Root, Ann, Bob, Cem], user => _lab.Reads(user, $"{Old}/{name}"));

    private void EmptyBin()
    {
        _tree.Create("later");
        _lab.Run(Root, "recycle purge --all");
        _tree.Remove("later");
        _tree.Clean();
        Eos.ClearPathCache();
    }

    private void Run(uint user, string commands)
    {
        foreach (var command in commands.Split("; ").Select(text => text.Split(' ')))
        {
            var (path, last) = (PathOf(command[1]), command[^1]);
            Action run = command[0] switch
            {
                "mkdir" => () => _lab.Mkdir(user, path, last),
                "put" => () => _lab.Put(user, path, last),
                "chmod" => () => _lab.Chmod(path, last),
                "rm" => () => _lab.Remove(user, path),
                "mv" => () => Eos.Must(head => new Rename(head, path, PathOf(last), true), user),
                "ln" => () => Eos.Must(head => new MountProtocol.MakeHardLink(head, path, PathOf(last)), user),
                _ => () =>
                    Eos.Must(head => new ChangeAttributes(
                        head,
                        path,
                        NoOptions.Add("sys.acl", $"u:{Bob}:!r,u:{Cem}:!r"),
                        "",
                        false
                    )),
            };
            run();
        }
    }
}
