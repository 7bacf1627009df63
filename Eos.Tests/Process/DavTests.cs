using System.Security.Cryptography;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests the WebDAV behavior that litmus does not cover, against one node.</summary>
public sealed class DavTests(OneNode one) : IClassFixture<OneNode>, IDisposable
{
    private readonly DavClient _dav = new(one.Node.Status.Dav);
    private readonly DavClient _http = new(one.Node.Status.Http);

    public void Dispose()
    {
        _dav.Dispose();
        _http.Dispose();
    }

    [Fact]
    public async Task A_front_end_can_act_for_users_only_with_its_key_and_sudo_rights()
    {
        string[] forDaemon = ["X-Gateway-Authorization: front", "Remote-User: daemon@EXAMPLE.ORG"];
        await MustAsync("network realms EXAMPLE.ORG", "vid set map -https key:front vuid:48 vgid:48");
        await _dav.MustAsync(403, "PUT", "of-nobody", "", "X-Gateway-Authorization: ", forDaemon[1]);
        await _dav.MustAsync(403, "PUT", "of-user", "", forDaemon[1]);
        await _dav.MustAsync(201, "PUT", "of-front", "", forDaemon[0]);
        await _dav.MustAsync(403, "PUT", "of-daemon", "", forDaemon);
        await MustAsync("vid set membership 48 +sudo");
        var held = await _dav.LockAsync(201, "of-daemon", forDaemon);

        foreach (var (name, uid) in (ValueTuple<string, int>[])[("front", 48), ("daemon", 1)])
            (await CliAsync($"fileinfo /eos/dev/of-{name} -m")).MustBe(Errno.None, $" uid={uid} ");
        await _dav.MustAsync(423, "PUT", "of-daemon", "stolen", held.If);
        await _dav.MustAsync(403, "UNLOCK", "of-daemon", null, $"Lock-Token: {held.Headers["Lock-Token"].Single()}");
        foreach (
            var user in (string[])
                [
                    "no-such-user",
                    "root",
                    "0",
                    "@EXAMPLE.ORG",
                    "daemon@OTHER.ORG",
                    "daemon@",
                    "daemon@other.org@EXAMPLE.ORG",
                ]
        )
            await _dav.MustAsync(403, "PUT", "x", "", forDaemon[0], $"Remote-User: {user}");

        await _dav.MustAsync(201, "MKCOL", "of-daemons", null, forDaemon);
        var ofFolder = await _dav.LockAsync(200, "of-daemons", forDaemon);
        await _dav.MustAsync(423, "MOVE", "of-daemons", null, To("stolen"), ofFolder.If);
        await _dav.MustAsync(201, "MKCOL", ".sys.a#.f.1");
        await _dav.MustAsync(403, "PUT", "f-chunking-1-2-0", "part", ["OC-Chunked: 1", .. forDaemon]);
    }

    [Fact]
    public async Task Without_permission_LOCK_PROPPATCH_COPY_and_MOVE_fail_and_keep_the_destination()
    {
        await MustAsync(
            "mkdir /eos/dev/closed /eos/dev/secret",
            "chmod 755 /eos/dev/closed",
            "touch /eos/dev/closed/f"
        );
        await MustAsync("touch /eos/dev/secret/f", "chmod 700 /eos/dev/secret");
        await _dav.MustAsync(201, "MKCOL", "mine");
        await _dav.MustAsync(201, "PUT", "mine/f", "mine");

        await _dav.LockAsync(403, "closed");
        await _dav.LockAsync(403, "closed/f");
        await _dav.MustAsync(403, "PROPPATCH", "closed/f", Patch("<a xmlns='x'>1</a>"));
        await _dav.MustAsync(403, "MOVE", "closed/f", null, To("mine"));
        await _dav.MustAsync(403, "COPY", "secret", null, To("mine"));
        await MustAsync("chmod 711 /eos/dev/secret", "chmod 600 /eos/dev/secret/f");
        await _dav.MustAsync(403, "COPY", "secret/f", null, To("mine/f"));
        Assert.Equal("mine", await _dav.ReadAsync("mine/f"));
    }

    [Fact]
    public async Task Copies_and_moves_name_their_new_readers_or_refuse_them_on_request()
    {
        await _dav.MustAsync(201, "MKCOL", "drafts");
        await _dav.MustAsync(201, "MKCOL", "published");
        await _dav.MustAsync(201, "PUT", "drafts/f", "draft");
        await MustAsync("chmod 700 /eos/dev/drafts", "chmod 755 /eos/dev/published");

        var copied = await CliAsync("cp /eos/dev/drafts/f /eos/dev/published/by-cp");
        Assert.Contains("warning: /eos/dev/published/by-cp can now also be read by", copied.Error);
        foreach (var method in (string[])["COPY", "MOVE"])
        {
            var to = To($"published/{method}-%C3%A9");
            await _dav.MustAsync(403, method, "drafts/f", null, to, "X-Eos-New-Readers: refuse");
            var answer = await _dav.MustAsync(201, method, "drafts/f", null, to);
            Assert.Contains($"{method}-%C3%A9 can now also be read by", answer.Headers["X-Eos-Warning"].Single());
        }
    }

    [Fact]
    public async Task Copy_or_move_onto_an_ancestor_or_descendant_is_rejected_even_through_a_symlink()
    {
        await _dav.MustAsync(201, "MKCOL", "top");
        await _dav.MustAsync(201, "MKCOL", "top/in");
        await _dav.MustAsync(201, "PUT", "top/in/f", "bytes");
        await MustAsync("ln /eos/dev/alias /eos/dev/top");

        foreach (var method in (string[])["COPY", "MOVE"])
        {
            await _dav.MustAsync(403, method, "top/in", null, To("top"));
            await _dav.MustAsync(403, method, "alias/in", null, To("top"));
            await _dav.MustAsync(403, method, "top/in/f", null, To("alias/in"));
            await _dav.MustAsync(403, method, "top", null, To("top/in/again"));
        }

        await _dav.MustAsync(403, "COPY", "top", null, To("alias/in/again"));
        Assert.Equal("bytes", await _dav.ReadAsync("top/in/f"));
        await _dav.MustAsync(501, "MOVE", "top/in/f", null, $"Destination: http://{one.Node.Status.Http}/eos/dev/f");
    }

    [Fact]
    public async Task A_move_that_fails_late_leaves_both_its_source_and_its_destination_intact()
    {
        foreach (var path in (string[])["late", "late/node", "late/plain", "late/old", "late/old/in"])
            await _dav.MustAsync(201, "MKCOL", path);
        await _dav.MustAsync(201, "PUT", "late/old/in/f", "old");
        await MustAsync($"quota set -u {TestUser.Uid} -v 1G -p /eos/dev/late/node");

        await _dav.MustAsync(403, "MOVE", "late/node", null, To("late/old"));
        await MustAsync("chmod 555 /eos/dev/late/old/in");
        await _dav.MustAsync(403, "MOVE", "late/plain", null, To("late/old"));

        Assert.Equal("old", await _dav.ReadAsync("late/old/in/f"));
        Assert.Equal(["node/", "old/", "plain/"], await _dav.ListAsync("late"));
        await MustAsync("chmod 777 /eos/dev/late/old/in");
        await _dav.MustAsync(204, "MOVE", "late/plain", null, To("late/old"));
        Assert.Equal(["node/", "old/"], await _dav.ListAsync("late"));
        Assert.Empty(await _dav.ListAsync("late/old"));
    }

    [Fact]
    public async Task A_move_whose_target_is_created_at_the_same_time_fails_its_precondition_or_wins()
    {
        await _dav.MustAsync(201, "MKCOL", "race");
        for (var n = 0; n < 30; n++)
        {
            await _dav.MustAsync(201, "MKCOL", $"race/from{n}");

            var move = _dav.SendAsync("MOVE", $"race/from{n}", null, To($"race/to{n}"), "Overwrite: F");
            var create = await _dav.SendAsync("MKCOL", $"race/to{n}");

            Assert.Equal(create.Status == 201 ? (201, 412) : (405, 201), (create.Status, (await move).Status));
        }
    }

    [Fact]
    public async Task A_copy_without_overwrite_changes_nothing_and_listings_hide_versions_and_upload_parts()
    {
        await _dav.MustAsync(201, "MKCOL", "shown");
        await MustAsync("attr set sys.versioning=2 /eos/dev/shown");
        foreach (var (name, text) in new[] { ("f", "first"), ("f", "second"), ("g", "other") })
            await _dav.MustAsync(201, "PUT", $"shown/{name}", text);
        await _dav.MustAsync(201, "PUT", "shown/h-chunking-1-2-0", "part", "OC-Chunked: 1");

        await _http.MustAsync(412, "COPY", "shown/g", null, To("shown/f"), "Overwrite: F");

        Assert.Equal("second", await _dav.ReadAsync("shown/f"));
        Assert.Matches(@"(?s)\.sys\.a#.*\.sys\.v#", (await CliAsync("ls -a /eos/dev/shown")).Output);
        Assert.Equal(["f", "g"], await _http.ListAsync("shown"));
    }

    [XRootDFact]
    public async Task A_WebDAV_lock_also_blocks_XRootD_clients()
    {
        var tools = new XRootDTools(one.Node.Status.Values["root"]);
        await _dav.MustAsync(201, "PUT", "held", "first");
        var held = await _dav.LockAsync(200, "held");
        string[] upload = ["-f", RepositoryFile.Path("README.md"), tools.Url("/eos/dev/held")];

        Assert.Contains("locked by a WebDAV client", (await tools.TryCopyAsync(upload)).Error);
        Assert.StartsWith("[3", await tools.AskAsync("rm", "/eos/dev/held"));
        Assert.StartsWith("[3", await tools.AskAsync("mv", "/eos/dev/held", "/eos/dev/taken"));
        Assert.Equal("first", await tools.AskAsync("cat", "/eos/dev/held"));

        await UnlockAsync("held", held);
        await tools.CopyAsync(upload);
    }

    [Fact]
    public async Task The_redirecting_port_deletes_a_tree_only_with_Depth_infinity()
    {
        await _http.MustAsync(201, "MKCOL", "tree");
        await _http.MustAsync(405, "MKCOL", "tree");
        await _dav.MustAsync(201, "PUT", "tree/f", "bytes");

        await _http.MustAsync(307, "GET", "tree/f");
        await _http.MustAsync(201, "COPY", "tree/f", null, To("tree/g"));
        await _http.MustAsync(412, "COPY", "tree/f", null, To("tree/g"), "Overwrite: F");
        await _http.MustAsync(409, "DELETE", "tree");
        await _http.MustAsync(204, "DELETE", "tree", null, "Depth: infinity");
    }

    [Fact]
    public async Task Composed_and_decomposed_Unicode_names_refer_to_the_same_entry()
    {
        await _dav.MustAsync(201, "MKCOL", "M\u00e4rz");
        await _dav.MustAsync(201, "PUT", "Ma\u0308rz/u\u0308", "first");
        await _dav.MustAsync(201, "PUT", "M\u00e4rz/\u00fc", "second");

        Assert.Equal(["u\u0308"], await _dav.ListAsync("M\u00e4rz"));
        Assert.Equal("second", await _dav.ReadAsync("Ma\u0308rz/u\u0308"));
        await _http.MustAsync(404, "HEAD", "Ma\u0308rz");
    }

    [Fact]
    public async Task A_name_is_valid_although_its_decomposed_form_is_too_long()
    {
        var (composed, decomposed) = (new string('\u00e9', 100), string.Concat(Enumerable.Repeat("e\u0301", 100)));
        await _dav.MustAsync(201, "MKCOL", composed);
        await _dav.MustAsync(201, "PUT", $"{composed}/{composed}", "text");

        Assert.Equal("text", await _dav.ReadAsync($"{decomposed}/{decomposed}"));
        await _dav.MustAsync(414, "MKCOL", $"{decomposed}x");
    }

    [Fact]
    public async Task Names_are_escaped_in_HTML_and_XML()
    {
        string[] names = ["\u0001", "\"><script>alert(1)<", "%2F +;?#&amp;", "javascript:alert(1)"];
        await _dav.MustAsync(201, "MKCOL", "<b>");
        foreach (var name in names)
            await _dav.MustAsync(201, "PUT", $"<b>/{name}", name);

        var page = (await _http.MustAsync(200, "GET", "<b>/", null, "Accept: text/html")).Body;

        Assert.DoesNotMatch("<script|<b>|href=\"javascript", page);
        Assert.Contains(">&quot;&gt;&lt;script&gt;alert(1)&lt;</a>", page, StringComparison.Ordinal);
        Assert.Equal(names, await _dav.ListAsync("<b>"));
    }

    [Fact]
    public async Task The_save_sequences_of_macOS_and_Windows_work()
    {
        await _dav.MustAsync(207, "PROPFIND", "../..", null, "Depth: 0");
        var free = await _dav.MustAsync(
            207,
            "PROPFIND",
            "",
            "<propfind xmlns='DAV:'><prop><quota-available-bytes/></prop></propfind>",
            "Depth: 0"
        );
        Assert.True(long.Parse(free.Values("quota-available-bytes").Single()) > 0);
        await _dav.MustAsync(201, "PUT", "saved", "");
        var held = await _dav.LockAsync(200, "saved", "Depth: 0", "Timeout: Second-600");
        const string time =
            "<Z:Win32LastModifiedTime xmlns:Z='urn:schemas-microsoft-com:'>Mon</Z:Win32LastModifiedTime>";
        await _dav.MustAsync(207, "PROPPATCH", "saved", Patch(time), held.If);
        await _dav.MustAsync(
            201,
            "PUT",
            "saved",
            "bytes",
            "Transfer-Encoding: chunked",
            "X-Expected-Entity-Length: 5",
            held.If
        );
        await _dav.MustAsync(
            400,
            "PUT",
            "saved",
            "cut",
            "Transfer-Encoding: chunked",
            "X-Expected-Entity-Length: 5",
            held.If
        );
        await UnlockAsync("saved", held);

        Assert.Equal("bytes", await _dav.ReadAsync("saved"));
        Assert.Contains(
            ">Mon<",
            (await _dav.MustAsync(207, "PROPFIND", "saved", null, "Depth: 0")).Body,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("D:lastmodified", "1000000000", "200")]
    [InlineData("Z:Win32LastModifiedTime", "Sun, 09 Sep 2001 01:46:40 GMT", "200")]
    [InlineData("D:lastmodified", "99999999999", "409")]
    public async Task PROPPATCH_sets_the_modification_time(string name, string value, string status)
    {
        var file = $"time-{Guid.NewGuid():n}";
        await _dav.MustAsync(201, "PUT", file, "bytes");
        var property = $"<{name} xmlns:Z='urn:schemas-microsoft-com:'>{value}</{name}>";

        var answer = await _dav.MustAsync(207, "PROPPATCH", file, Patch(property));

        Assert.Contains(status, answer.Values("status").Single());
        var time = (await _dav.MustAsync(207, "PROPFIND", file, null, "Depth: 0")).Values("getlastmodified").Single();
        Assert.Equal(status == "200", time == "Sun, 09 Sep 2001 01:46:40 GMT");
    }

    [Fact]
    public async Task OwnCloud_chunks_are_joined_into_one_file_with_its_mtime_if_the_checksum_matches()
    {
        var sum = $"OC-Checksum: SHA1:{Convert.ToHexStringLower(SHA1.HashData("abcde"u8))}";
        string[] headers = ["OC-Chunked: 1", "OC-Total-Length: 5", "X-OC-Mtime: 1000000000", sum];
        await _dav.MustAsync(201, "MKCOL", "cloud");
        await _dav.MustAsync(400, "PUT", "cloud/f", "abcdX", sum);
        await _dav.MustAsync(201, "PUT", "cloud/f-chunking-6-2-0", "abc", headers);
        await _dav.MustAsync(400, "PUT", "cloud/f-chunking-6-2-1", "dX", headers);
        await _dav.MustAsync(201, "PUT", "cloud/f-chunking-7-2-1", "de", headers);
        Assert.Empty(await _dav.ListAsync("cloud"));
        var held = await _dav.LockAsync(201, "cloud/f");
        await _dav.MustAsync(423, "PUT", "cloud/f-chunking-7-2-0", "abc", headers);
        await UnlockAsync("cloud/f", held);

        var last = await _http.MustAsync(201, "PUT", "cloud/f-chunking-7-2-0", "abc", headers);

        Assert.Equal(["accepted"], last.Headers["X-OC-MTime"]);
        var read = await _dav.MustAsync(200, "GET", "cloud/f");
        Assert.Equal(("abcde", "ADLER32:05c801f0"), (read.Body, read.Headers["OC-Checksum"].Single()));
        (await CliAsync("attr ls /eos/dev/cloud/f")).MustBe(Errno.None, "content-type=\"text/plain");
        (await CliAsync("fileinfo /eos/dev/cloud/f -m")).MustBe(Errno.None, " mtime=1000000000.");
        Assert.DoesNotContain(".sys.a#", (await CliAsync("ls -a /eos/dev/cloud")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task XML_beyond_the_limits_is_rejected_and_a_rejected_change_is_not_partly_applied()
    {
        await _dav.MustAsync(201, "PUT", "props", "");
        var nested = string.Concat(Enumerable.Repeat("<a>", 70)) + string.Concat(Enumerable.Repeat("</a>", 70));

        await _dav.MustAsync(400, "PROPPATCH", "props", "<!DOCTYPE a [<!ENTITY e 'text'>]>" + Patch("<a>&e;</a>"));
        await _dav.MustAsync(400, "PROPPATCH", "props", Patch(nested));
        await _dav.MustAsync(400, "PROPPATCH", "props", Patch($"<a><b xmlns='{new string('x', 300)}'/></a>"));
        await _dav.MustAsync(400, "PROPPATCH", "props", Patch(string.Concat(Enumerable.Repeat("<a/>", 5000))));
        await _dav.MustAsync(413, "PROPPATCH", "props", Patch($"<a>{new string('x', 256 << 10)}</a>"));
        await _dav.MustAsync(400, "PROPPATCH", "props", Patch($"<a>1</a><b>{new string('x', 64 << 10)}</b>"));
        var mixed = await _dav.MustAsync(207, "PROPPATCH", "props", Patch("<a>1</a><D:getetag>1</D:getetag>"));

        Assert.Equal(["HTTP/1.1 403 Forbidden", "HTTP/1.1 424 Failed Dependency"], mixed.Values("status"));
        Assert.DoesNotContain("user.dav", (await CliAsync("attr ls /eos/dev/props")).Output, StringComparison.Ordinal);
        await _dav.MustAsync(403, "PROPFIND", "", null, "Depth: infinity");
    }

    private static string To(string path) => $"Destination: /eos/dev/{path}";

    private static string Patch(string properties) =>
        $"<D:propertyupdate xmlns:D='DAV:'><D:set><D:prop>{properties}</D:prop></D:set></D:propertyupdate>";

    private Task<DavAnswer> UnlockAsync(string path, DavAnswer held) =>
        _dav.MustAsync(204, "UNLOCK", path, null, $"Lock-Token: {held.Headers["Lock-Token"].Single()}");

    private Task<Outcome> CliAsync(string line) => one.Node.CliAsync(line.Split(' '));

    private async Task MustAsync(params string[] lines)
    {
        foreach (var line in lines)
            (await CliAsync(line)).MustBe(Errno.None, "");
    }
}
