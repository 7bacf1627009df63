using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

public class VersionOperationTests
{
    private readonly NamespaceInMemory _eos = new();

    [Fact]
    public void Overwritten_files_become_versions_up_to_the_configured_count()
    {
        Make("sys.versioning", "3");
        for (var i = 1; i <= 6; i++)
            Put(size: (ulong)i);
        Assert.Equal(3, _eos.Ls("/eos/dev/d/.sys.v#.f").Count);
        Assert.Equal(
            [3ul, 4ul, 5ul],
            Assert
                .IsType<Listing>(_eos.Do(h => new List(h, "/eos/dev/d/.sys.v#.f", "", true)))
                .Entries.Select(e => e.Size)
        );
        Assert.Equal([".sys.v#.f", "f"], _eos.Ls("/eos/dev/d"));
        Assert.Equal(6ul, Assert.IsType<Status>(_eos.Do(h => new Stat(h, "/eos/dev/d/f"))).Entry.Size);
    }

    [Fact]
    public void A_directory_retries_the_handover_of_a_version_until_it_has_arrived()
    {
        Make("sys.versioning", "3");
        Put();
        _eos.LosesCommands = true;
        Put();
        _eos.Settle();
        var directory = Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d"))).Directory;
        Assert.Equal([directory.Id], _eos.ListDue());

        _eos.LosesCommands = false;
        _eos.Heal();
        _eos.Settle();
        Assert.Empty(_eos.ListDue());
        Assert.Single(_eos.Ls("/eos/dev/d/.sys.v#.f"));
    }

    [Fact]
    public void The_replicas_of_displaced_versions_are_queued_for_deletion()
    {
        Make("sys.versioning", "1");
        for (var i = 1; i <= 3; i++)
            Put(size: (ulong)i);
        var versions = Assert
            .IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d/.sys.v#.f")))
            .Directory;
        Assert.Equal(1, _eos.State(versions.Id).Unlinked.Values.Sum(u => u.Count));
        Assert.Empty(_eos.State(versions.Parent).Unlinked);
        Assert.Empty(_eos.State(versions.Parent).Outbox);
    }

    [Fact]
    public void A_version_directory_inherits_permissions_and_is_not_versioned_itself()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, 0x1c0), 7);
        Set("/eos/dev/d", "sys.versioning", "3");
        Set("/eos/dev/d", "sys.forced.maxsize", "100");
        Put();
        Put();
        var versions = Assert
            .IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d/.sys.v#.f")))
            .Directory;
        Assert.Equal((0x5c0u, new Owner(7, 7)), (versions.Mode, versions.Owner));
        Assert.Equal(["sys.forced.maxsize"], versions.Attributes.Keys);
    }

    [Fact]
    public void A_request_can_override_the_versioning_setting_of_the_directory()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        Put();
        Put();
        Assert.Equal(["f"], _eos.Ls("/eos/dev/d"));
        _eos.Put("/eos/dev/d/f", versions: 2);
        Assert.Single(_eos.Ls("/eos/dev/d/.sys.v#.f"));
        Set("/eos/dev/d", "sys.versioning", "5");
        _eos.Put("/eos/dev/d/f", versions: 0);
        Assert.Single(_eos.Ls("/eos/dev/d/.sys.v#.f"));
    }

    [Fact]
    public void Versioning_fails_if_the_name_is_too_long_or_a_file_has_the_version_directory_name()
    {
        Make("sys.versioning", "3");
        var name = new string('n', 248);
        Assert.Equal(Errno.NameTooLong, _eos.Refusal(h => new OpenWrite(h, $"/eos/dev/d/{name}", 1, true, null)));
        _eos.Put("/eos/dev/d/plain");
        _eos.RenameUnchecked("/eos/dev/d/plain", ".sys.v#.f");
        Assert.Equal(Errno.NotADirectory, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/d/f", 1, true, null)));
    }

    [Fact]
    public void Sizes_outside_the_limits_are_rejected_at_open_and_at_commit()
    {
        Make("sys.forced.minsize", "10");
        Set("/eos/dev/d", "sys.forced.maxsize", "20");
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/d/f", 9, true, null)));
        Assert.Equal(Errno.FileTooLarge, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/d/f", 21, true, null)));
        _eos.Put("/eos/dev/d/f", size: 20);

        var open = Assert.IsType<Redirect>(_eos.Do(h => new OpenWrite(h, "/eos/dev/d/g", null, true, null)));
        Assert.Equal(Errno.Invalid, Assert.IsType<Eos.Fst.FstProtocol.CommitRefused>(_eos.Commit(open, 9)).Why);
        Assert.Equal(["f"], _eos.Ls("/eos/dev/d"));
    }

    [Fact]
    public void An_upload_fails_if_the_booking_size_exceeds_the_free_space()
    {
        Make("sys.forced.bookingsize", "1000000");
        Assert.Equal(Errno.NoSpace, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/d/f", 1, true, null)));
    }

    [Fact]
    public void Purge_keeps_the_requested_or_configured_number_of_newest_versions()
    {
        Make("sys.versioning", "5");
        for (var i = 1; i <= 6; i++)
            Put(size: (ulong)i);
        Run("purge", "/eos/dev/d/f", "4");
        Assert.Equal(4, _eos.Ls("/eos/dev/d/.sys.v#.f").Count);
        Set("/eos/dev/d", "sys.versioning", "3");
        Run("purge", "/eos/dev/d/f", "-1");
        Assert.Equal([3ul, 4ul, 5ul], Sizes());
        Run("purge", "/eos/dev/d/f", "0");
        Assert.Equal(["f"], _eos.Ls("/eos/dev/d"));
        Run("purge", "/eos/dev/d/f", "0");
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => Verb(h, "purge", "/eos/dev/d/none")));
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => Verb(h, "purge", "/eos/dev/d/f", "-2")));
    }

    [Fact]
    public void Restoring_a_version_swaps_it_with_the_current_file()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, 0x1c0));
        Set("/eos/dev/d", "sys.versioning", "5");
        for (var i = 1; i <= 3; i++)
            Put(size: (ulong)i);
        var old = _eos.Ls("/eos/dev/d/.sys.v#.f")[0];
        Run("grab", "/eos/dev/d/f", old);
        Assert.Equal(1ul, Assert.IsType<Status>(_eos.Do(h => new Stat(h, "/eos/dev/d/f"))).Entry.Size);
        Assert.Equal([2ul, 3ul], Sizes());
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => Verb(h, "grab", "/eos/dev/d/f", old)));
        Assert.Equal(
            Errno.NotPermitted,
            _eos.Refusal(h => Verb(h, "grab", "/eos/dev/d/f", _eos.Ls("/eos/dev/d/.sys.v#.f")[0]), 8)
        );
    }

    [Fact]
    public void A_locked_file_can_be_opened_only_by_the_user_and_application_of_the_lock()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        Put();
        Run("lock", "/eos/dev/d/f", "100");
        Run("lock", "/eos/dev/d/f", "100");
        Assert.Equal(Errno.Busy, _eos.Refusal(h => WithApp(Verb(h, "lock", "/eos/dev/d/f"), "other")));
        Assert.Equal(Errno.Busy, _eos.Refusal(h => WithApp(Verb(h, "unlock", "/eos/dev/d/f"), "other")));
        Assert.Equal(Errno.Busy, _eos.Refusal(h => WithApp(new OpenRead(h, "/eos/dev/d/f"), "other")));
        Assert.Equal(Errno.Busy, _eos.Refusal(h => WithApp(new OpenWrite(h, "/eos/dev/d/f", 1, true, null), "other")));
        Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, "/eos/dev/d/f")));
        Run("unlock", "/eos/dev/d/f");
        Assert.IsType<Redirect>(_eos.Do(h => WithApp(new OpenRead(h, "/eos/dev/d/f"), "other")));

        Run("lock", "/eos/dev/d/f", "10", "user");
        Assert.IsType<Redirect>(_eos.Do(h => WithApp(new OpenRead(h, "/eos/dev/d/f"), "other")));
        Assert.Equal(Errno.Busy, _eos.Refusal(h => WithApp(new OpenRead(h, "/eos/dev/d/f"), "other"), 3));
        _eos.Now += TimeSpan.FromSeconds(10);
        Assert.IsType<Redirect>(_eos.Do(h => WithApp(new OpenRead(h, "/eos/dev/d/f"), "other"), 3));
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => Verb(h, "lock", "/eos/dev/d/f", "x")));
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => Verb(h, "lock", "/eos/dev/d/f", "1", "all")));
    }

    private IEnumerable<ulong> Sizes() =>
        Assert.IsType<Listing>(_eos.Do(h => new List(h, "/eos/dev/d/.sys.v#.f", "", true))).Entries.Select(e => e.Size);

    private void Run(params string[] args) => Assert.IsType<Report>(_eos.Do(h => Verb(h, args)));

    private static Administer Verb(Head head, params string[] args) =>
        new(head, "file", args[0], [.. args[1..]], NoOptions, 0);

    /// <summary>Returns a copy of the request with a different application name.</summary>
    private static T WithApp<T>(T request, string app)
        where T : IRequest =>
        request switch
        {
            OpenRead x => (T)(IRequest)(x with { Head = x.Head with { Claim = x.Head.Claim with { App = app } } }),
            OpenWrite x => (T)(IRequest)(x with { Head = x.Head with { Claim = x.Head.Claim with { App = app } } }),
            Administer x => (T)(IRequest)(x with { Head = x.Head with { Claim = x.Head.Claim with { App = app } } }),
            _ => request,
        };

    private void Make(string key, string value)
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        Set("/eos/dev/d", key, value);
    }

    private void Put(ulong size = 3)
    {
        _eos.Now += TimeSpan.FromSeconds(1);
        _eos.Put("/eos/dev/d/f", size: size);
    }

    private void Set(string path, string key, string value)
    {
        _eos.Must(h => new ChangeAttributes(
            h,
            path,
            ImmutableSortedDictionary<string, string>.Empty.Add(key, value),
            "",
            false
        ));
    }
}
