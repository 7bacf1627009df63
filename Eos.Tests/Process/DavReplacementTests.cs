using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests what becomes of an entry that a WebDAV client replaces, against one node.</summary>
public sealed class DavReplacementTests(OneNode one) : IClassFixture<OneNode>, IDisposable
{
    private readonly DavClient _dav = new(one.Node.Status.Dav);

    public void Dispose() => _dav.Dispose();

    [Fact]
    public async Task A_copy_that_fails_after_its_checks_leaves_the_directory_that_it_was_to_replace()
    {
        await CreateAsync("small/", "small/new", "small/old/", "small/old/f");
        await MustAsync("attr set sys.forced.maxsize=1 /eos/dev/small");

        var answer = await _dav.SendAsync("COPY", "small/new", null, To("small/old"));

        Assert.InRange(answer.Status, 400, 599);
        Assert.Equal(["new", "old/"], await _dav.ListAsync("small"));
        Assert.Equal("small/old/f", await _dav.ReadAsync("small/old/f"));
    }

    [Fact]
    public async Task A_copy_that_fails_for_a_member_keeps_the_file_that_it_was_to_replace()
    {
        await CreateAsync("part/", "part/new/", "part/new/closed", "part/old");
        await MustAsync("chown 0:0 /eos/dev/part/new/closed");
        await MustAsync("chmod 600 /eos/dev/part/new/closed");

        var answer = await _dav.MustAsync(207, "COPY", "part/new", null, To("part/old"));

        var kept = Assert.Single(await _dav.ListAsync("part"), name => !name.EndsWith('/'));
        Assert.Equal("part/old", await _dav.ReadAsync($"part/{kept}"));
        Assert.Contains(kept, answer.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("MOVE", "new/", "old/")]
    [InlineData("MOVE", "new", "old/")]
    [InlineData("MOVE", "new/", "old")]
    [InlineData("COPY", "new", "old/")]
    [InlineData("COPY", "new/", "old")]
    public async Task A_replaced_entry_is_in_the_bin_under_its_own_name_and_its_successor_is_as_private(
        string method,
        string source,
        string target
    )
    {
        var top = $"bin-{Guid.NewGuid():N}";
        var contents = target == "old" ? $"{top}/old" : $"{top}/old/f";
        await CreateAsync($"{top}/", $"{top}/{source}", $"{top}/{target}");
        await _dav.SendAsync("PUT", contents, "precious");
        await MustAsync($"recycle config --add-bin /eos/dev/{top}");
        await MustAsync($"chmod 700 /eos/dev/{top}/old");

        await _dav.MustAsync(204, method, $"{top}/new", null, To($"{top}/old"));

        Assert.Equal(method == "MOVE" ? 1 : 2, (await _dav.ListAsync(top)).Count());
        Assert.Matches(@"^[-d]rw.--[-S]--.* old/?$", (await MustAsync($"ls -l /eos/dev/{top}")).Split('\n')[^2]);
        Assert.Contains($"restore-path=/eos/dev/{top}/old ", await MustAsync("recycle ls --all -m"));
        await _dav.MustAsync(201, "MOVE", $"{top}/old", null, To($"{top}/away"));
        await MustAsync($"recycle restore /eos/dev/{top}/old");
        Assert.Equal("precious", await _dav.ReadAsync(contents));
    }

    [Theory]
    [InlineData("PUT")]
    [InlineData("MOVE")]
    [InlineData("COPY")]
    public async Task A_file_that_replaces_a_private_one_is_private(string method)
    {
        await CreateAsync($"{method}/", $"{method}/new", $"{method}/old");
        await MustAsync($"chmod 600 /eos/dev/{method}/old");

        var answer = await (
            method == "PUT"
                ? _dav.SendAsync(method, $"{method}/old", $"{method}/new")
                : _dav.SendAsync(method, $"{method}/new", null, To($"{method}/old"))
        );

        Assert.InRange(answer.Status, 200, 204);
        Assert.Equal($"{method}/new", await _dav.ReadAsync($"{method}/old"));
        Assert.StartsWith("-rw------", await MustAsync($"ls -l /eos/dev/{method}/old"), StringComparison.Ordinal);
    }

    private static string To(string path) => $"Destination: /eos/dev/{path}";

    /// <summary>Creates directories, whose paths end with a slash, and files that hold their own paths.</summary>
    private async Task CreateAsync(params string[] paths)
    {
        foreach (var path in paths)
            await (path.EndsWith('/') ? _dav.MustAsync(201, "MKCOL", path) : _dav.MustAsync(201, "PUT", path, path));
    }

    private async Task<string> MustAsync(string line) =>
        (await one.Node.CliAsync(line.Split(' '))).MustBe(Errno.None, "").Output;
}
