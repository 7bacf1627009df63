using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests that a linked directory uses its target's attributes unless it sets them itself.</summary>
public class AttributeLinkTests
{
    private readonly NamespaceInMemory _eos = new();

    public AttributeLinkTests()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/rules", false, 0x1c0));
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, 0x1c0), 7);
        Set("/eos/dev/d", AttributeRules.LinkKey, "/eos/dev/rules");
    }

    private void Set(string path, string key, string value) =>
        _eos.Must(h => new ChangeAttributes(
            h,
            path,
            ImmutableSortedDictionary<string, string>.Empty.Add(key, value),
            "",
            false
        ));

    private Owner OwnerOf(string path) =>
        _eos.Do(h => new Inform(h, path)) switch
        {
            FileInformation file => file.File.Owner,
            DirectoryInformation directory => directory.Directory.Owner,
            var other => throw new Xunit.Sdk.XunitException($"{other}"),
        };

    [Fact]
    public void A_linked_ACL_grants_access_for_all_operations_in_the_directory()
    {
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new MakeDirectory(h, "/eos/dev/d/a", false, null), 9));
        Set("/eos/dev/rules", EntryAcl.SysKey, "u:9:rwx");
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/a", false, null), 9);
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/a/b", false, null), 9); // The subdirectory inherited the link.
        _eos.Put("/eos/dev/d/a/f", 9);
        _eos.Must(h => new TouchFile(h, "/eos/dev/d/a/g", false, false), 9);
        _eos.Must(h => new MakeLink(h, "/eos/dev/d/a/l", "f", false), 9);
        Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, "/eos/dev/d/a/f"), 9));
        Assert.Equal(["b", "f", "g", "l"], _eos.Ls("/eos/dev/d/a", 9));
        _eos.Must(h => new Rename(h, "/eos/dev/d/a/f", "/eos/dev/d/a/b/f", false), 9);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/d/a/g"), 9);
        Assert.Equal(0ul, Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, "/eos/dev/d/a"), 9)).Faults);
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new List(h, "/eos/dev/d", "", false), 10));
    }

    [Fact]
    public void Denials_in_a_linked_ACL_are_enforced_and_changes_apply_immediately()
    {
        Set("/eos/dev/rules", EntryAcl.SysKey, "u:7:!w");
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new MakeDirectory(h, "/eos/dev/d/a", false, null), 7));
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/d/f", 1, true, null), 7));
        Set("/eos/dev/rules", EntryAcl.SysKey, "u:7:rwx");
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/a", false, null), 7);
    }

    [Fact]
    public void The_ACL_of_the_directory_itself_replaces_the_linked_ACL()
    {
        Set("/eos/dev/rules", EntryAcl.SysKey, "u:9:rwx");
        Set("/eos/dev/d", EntryAcl.SysKey, "u:10:rwx");
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new MakeDirectory(h, "/eos/dev/d/a", false, null), 9));
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/a", false, null), 10);
    }

    [Fact]
    public void A_linked_sys_owner_auth_sets_the_owner_of_new_entries()
    {
        Set("/eos/dev/rules", EntryAcl.SysKey, "u:9:rwx");
        Set("/eos/dev/rules", OwnershipRules.OwnerKey, "*");
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/a", false, null), 9);
        _eos.Must(h => new TouchFile(h, "/eos/dev/d/t", false, false), 9);
        _eos.Must(h => new MakeLink(h, "/eos/dev/d/l", "t", false), 9);
        _eos.Put("/eos/dev/d/f", 9);
        foreach (var name in (string[])["a", "t", "l", "f"])
            Assert.Equal(7u, OwnerOf("/eos/dev/d/" + name).Uid);
    }

    [Fact]
    public void Sys_owner_auth_on_a_directory_gives_touched_files_to_the_directory_owner()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/own", false, null), 7);
        Set("/eos/dev/own", OwnershipRules.OwnerKey, "*");
        _eos.Must(h => new TouchFile(h, "/eos/dev/own/t", false, false), 9);
        Assert.Equal(7u, OwnerOf("/eos/dev/own/t").Uid);
    }

    [Fact]
    public void Linked_size_limits_and_masks_apply_and_a_dangling_link_is_ignored()
    {
        Set("/eos/dev/rules", "sys.forced.maxsize", "10");
        Set("/eos/dev/rules", OwnershipRules.MaskKey, "770");
        Assert.Equal(Errno.FileTooLarge, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/d/f", 11, true, null), 7));
        _eos.Must(h => new ChangeMode(h, "/eos/dev/d", 0x1ff), 7);
        Assert.Equal(
            0x5f8u,
            Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d"))).Directory.Mode
        );
        Assert.Equal(0ul, Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, "/eos/dev/rules"))).Faults);
        _eos.Put("/eos/dev/d/f", 7, 11);
    }

    /// <summary>Covers a cycle of links and a link to a subdirectory.</summary>
    [Fact]
    public void Attribute_links_are_not_followed_transitively()
    {
        Set("/eos/dev/rules", AttributeRules.LinkKey, "/eos/dev/d");
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/conf", false, null), 7);
        Set("/eos/dev/d", AttributeRules.LinkKey, "/eos/dev/d/conf");
        Set("/eos/dev/d/conf", EntryAcl.SysKey, "u:9:rwx");
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d/a", false, null), 9);
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new MakeDirectory(h, "/eos/dev/rules/a", false, null), 9));
    }
}
