using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests WebDAV locks together with other protocols and features, against one node.</summary>
public sealed class DavLockTests(OneNode one) : IClassFixture<OneNode>, IDisposable
{
    private readonly DavClient _dav = new(one.Node.Status.Dav);
    private readonly DavClient _http = new(one.Node.Status.Http);

    public void Dispose()
    {
        _dav.Dispose();
        _http.Dispose();
    }

    [Fact]
    public async Task A_locked_file_is_readable_by_all_and_writable_only_with_the_lock_token()
    {
        await _dav.MustAsync(201, "PUT", "locked", "first");
        var held = await _dav.LockAsync(200, "locked", "Timeout: Infinite");

        Assert.InRange(int.Parse(held.Values("timeout").Single()["Second-".Length..]), 3500, 3600);
        foreach (
            var line in (string[])["cp - /eos/dev/locked", "rm /eos/dev/locked", "mv /eos/dev/locked /eos/dev/away"]
        )
            (await CliAsync(line)).MustBe(Errno.Busy, "locked by a WebDAV client");
        await _http.MustAsync(423, "PUT", "locked", "second");
        await _dav.MustAsync(423, "PATCH", "locked", "F", "X-Update-Range: bytes=0-0");
        (await CliAsync("cat /eos/dev/locked")).MustBe(Errno.None, "first");
        await _dav.MustAsync(204, "PATCH", "locked", "F", "X-Update-Range: bytes=0-0", held.If);
        Assert.Equal("First", await _dav.ReadAsync("locked"));

        await _dav.MustAsync(201, "MOVE", "locked", null, To("moved"), held.If);
        await MustAsync("rm /eos/dev/moved");
    }

    [Fact]
    public async Task A_lock_ends_when_it_expires_or_root_breaks_it()
    {
        await _dav.LockAsync(201, "brief", "Timeout: Second-2");
        await _dav.MustAsync(201, "MKCOL", "broken");
        await _dav.MustAsync(201, "MKCOL", "broken/below");
        var token = (await _dav.LockAsync(200, "broken")).Headers["Lock-Token"].Single();

        await MustAsync($"attr rm -r sys.dav.lock.{token.Split(':')[1].TrimEnd('>')} /eos/dev/broken");

        await _dav.MustAsync(201, "PUT", "broken/below/f", "free");
        await Eventually.Is(() => _dav.SendAsync("PUT", "brief", "x"), put => put.Status == 201, "the lock has ended");
    }

    [Fact]
    public async Task A_deep_lock_covers_existing_and_new_directories_but_not_one_that_is_moved_out()
    {
        await _dav.MustAsync(201, "MKCOL", "deep");
        await _dav.MustAsync(201, "MKCOL", "deep/old");
        var inner = await _dav.LockAsync(201, "deep/old/f");
        await _dav.LockAsync(423, "deep");
        await UnlockAsync("deep/old/f", inner);

        var held = await _dav.LockAsync(200, "deep");
        await _dav.MustAsync(201, "MKCOL", "deep/new", null, held.If);
        await _dav.MustAsync(201, "MKCOL", "deep/leaves", null, held.If);
        foreach (
            var line in (string[])["cp - /eos/dev/deep/old/f", "mkdir /eos/dev/deep/new/d", "rm -r /eos/dev/deep/old"]
        )
            (await CliAsync(line)).MustBe(Errno.Busy, "locked");
        await _dav.MustAsync(423, "DELETE", "deep");
        await _dav.MustAsync(423, "MOVE", "deep", null, To("shallow"));
        await _dav.MustAsync(201, "MOVE", "deep/leaves", null, To("left"), held.If);
        await MustAsync("mkdir /eos/dev/left/d");
        await _dav.MustAsync(201, "MOVE", "left", null, To("deep/back"), held.If.Replace("(", "</eos/dev/deep> ("));
        await _dav.MustAsync(423, "PUT", "deep/back/d/f", "x");

        await UnlockAsync("deep/new", held);
        await MustAsync("mkdir /eos/dev/deep/new/d", "rm -r /eos/dev/deep");
    }

    [Fact]
    public async Task A_lock_protects_a_file_through_its_hard_links_elsewhere()
    {
        await _dav.MustAsync(201, "MKCOL", "linked");
        await _dav.MustAsync(201, "PUT", "original", "first");
        await using var client = new EosClient(
            ClusterLink.To([one.Node.Status.Remoting], one.Node.Keytab),
            new GatewayProtocol.Claim(0, 0, "root", "here", "test"),
            TimeSpan.FromMinutes(2)
        );
        await client.AskAsync<GatewayProtocol.Done>(
            head => new MountProtocol.MakeHardLink(head, "/eos/dev/original", "/eos/dev/linked/f"),
            default
        );

        foreach (var root in (string[])["linked", "linked/f"])
        {
            var held = await _dav.LockAsync(200, root);
            foreach (var line in (string[])["cp - /eos/dev/original", "cp - /eos/dev/linked/f", "rm /eos/dev/linked/f"])
                (await CliAsync(line)).MustBe(Errno.Busy, "locked by a WebDAV client");
            await _dav.MustAsync(204, "PATCH", "linked/f", "F", "X-Update-Range: bytes=0-0", held.If);

            await UnlockAsync(root, held);
            await _dav.MustAsync(204, "PATCH", "original", "G", "X-Update-Range: bytes=0-0");
        }
        await MustAsync("rm /eos/dev/linked/f");
    }

    [Fact]
    public async Task Versioning_and_the_recycle_bin_work_for_the_holder_of_a_lock()
    {
        await _dav.MustAsync(201, "MKCOL", "kept");
        await MustAsync("attr set sys.versioning=1 /eos/dev/kept", "recycle config --add-bin /eos/dev/kept");
        await _dav.MustAsync(201, "MKCOL", "kept/d");
        var ofFile = await _dav.LockAsync(201, "kept/f");
        var ofTree = await _dav.LockAsync(200, "kept/d");
        foreach (var text in (string[])["1", "2", "3"])
        {
            await _dav.MustAsync(201, "PUT", "kept/f", text, ofFile.If);
            await _dav.MustAsync(201, "PUT", "kept/d/f", text, ofTree.If);
        }

        Assert.Equal(["d/", "f"], await _dav.ListAsync("kept"));
        await _dav.MustAsync(423, "DELETE", "kept/f");
        await MustAsync("stat /eos/dev/kept/.sys.v#.f");
        await _dav.MustAsync(204, "DELETE", "kept/f", null, ofFile.If);
        await _dav.MustAsync(204, "DELETE", "kept/d", null, ofTree.If);
        Assert.Empty(await _dav.ListAsync("kept"));
        var listed = (await CliAsync("recycle ls --all")).Output.Split('\n');
        var key = Regex.Match(listed.Single(line => line.Contains("/eos/dev/kept/f ")), "fxid:[0-9a-f]+").Value;

        await MustAsync($"recycle restore {key}", "cp - /eos/dev/kept/f"); // The deletion has ended the lock.
    }

    private static string To(string path) => $"Destination: /eos/dev/{path}";

    private Task<DavAnswer> UnlockAsync(string path, DavAnswer held) =>
        _dav.MustAsync(204, "UNLOCK", path, null, $"Lock-Token: {held.Headers["Lock-Token"].Single()}");

    private Task<Outcome> CliAsync(string line) => one.Node.CliAsync(line.Split(' '));

    private async Task MustAsync(params string[] lines)
    {
        foreach (var line in lines)
            (await CliAsync(line)).MustBe(Errno.None, "");
    }
}
