using System.Text;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Scenarios;

/// <summary>Scenarios A 1 to 17, 26 and 27: uploads, permissions, ids, missing paths and removed files.</summary>
public abstract class BasicNamespace(ScenarioInstance instance) : Scenario(instance)
{
    [Fact]
    public async Task A01_An_upload_needs_write_permission()
    {
        await Ok($"chmod 755 {D}");
        await UpFails(Passwd, $"{D}/passwd", "-r 2 2");
        await UpFails(Passwd, $"{D}/passwd", Nobody);
    }

    [Fact]
    public async Task A02_An_upload_with_write_permission_succeeds_and_stat_fails_for_a_missing_file()
    {
        await Ok($"chmod 777 {D}");
        await Up(Passwd, $"{D}/passwd", "-r 2 2");
        await Up(Passwd, $"{D}/nobody", Nobody);
        await Ok($"stat {D}/passwd");
        await Fails(Errno.Fault, $"stat {D}/passwd.1");
    }

    [Fact]
    public async Task A04_The_eos_lfn_query_parameter_selects_the_file_to_read()
    {
        await Up(Passwd, $"{D}/passwd");
        Assert.Equal(Passwd, await Down($"{D}/enoent?eos.lfn={D}/passwd"));
        await DownFails($"{D}/enoent?eos.lfn={D}/passwd.1");
    }

    [Fact]
    public async Task A06_Find_counts_the_files_in_a_tree()
    {
        await Ok($"mkdir -p {D}/a/b");
        await Up(Passwd, $"{D}/a/b/passwd");
        Assert.Contains("nfiles=1", await Ok($"find -f --count {D}"));
    }

    [Fact]
    public async Task A07_A_file_path_with_a_trailing_slash_is_rejected()
    {
        await Up(Passwd, $"{D}/passwd");
        await Fails($"stat {D}/passwd/");
        await UpFails(Passwd, $"{D}/passwd/");
    }

    [Fact]
    public async Task A09_Renaming_needs_write_permission()
    {
        await Up(Passwd, $"{D}/passwd");
        await Ok($"chmod 755 {D}");
        await Fails($"{Nobody} file rename {D}/passwd {D}/x");
        await Ok($"chmod 777 {D}");
        await Ok($"{Nobody} file rename {D}/passwd {D}/x");
        await Ok($"stat {D}/x");
    }

    [Fact]
    public async Task A11_Files_and_directories_are_renamed_by_their_ids()
    {
        await Up(Passwd, $"{D}/old.txt");
        await Ok($"file rename fxid:{await Info($"{D}/old.txt", "fxid")} {D}/new.txt");
        await Fails($"stat {D}/old.txt");
        await Ok($"file rename fid:{await Info($"{D}/new.txt", "fid")} {D}/newer.txt");
        await Fails($"stat {D}/new.txt");
        await Ok($"stat {D}/newer.txt");

        await Ok($"mkdir {D}/dir");
        await Ok($"file rename cxid:{await Info($"{D}/dir", "fxid")} {D}/other");
        await Ok($"file rename cid:{await Info($"{D}/other", "fid")} {D}/another");
        await Ok($"stat -d {D}/another");
        await Fails($"stat {D}/dir");
    }

    [Fact]
    public async Task A12_Invalid_ids_are_rejected()
    {
        foreach (var id in new[] { "fxid:invalid", "cxid:999999999", "fid:abc", "cid:0x1", "fid:18446744073709551615" })
            await Fails($"file rename {id} {D}/x");
    }

    [Fact]
    public async Task A14_A_symlink_target_can_be_given_as_a_file_id()
    {
        await Up(Passwd, $"{D}/passwd");
        await Ok($"file symlink {D}/l.txt fxid:{await Info($"{D}/passwd", "fxid")}");
        Assert.Equal(Passwd, Encoding.UTF8.GetBytes(await Ok($"cat {D}/l.txt")));
        Assert.Contains($" -> {D}/passwd", await Ok($"ls -l {D}"));
    }

    [Fact]
    public async Task A16_Creating_an_existing_directory_fails()
    {
        await Ok($"mkdir {D}/x");
        await Fails(Errno.Exists, $"mkdir {D}/x");
    }

    [Fact]
    public async Task A26_A_removed_file_is_detached_until_its_replicas_are_deleted_or_dropped()
    {
        var ids = new List<string>();
        foreach (var name in new[] { "f", "g" })
        {
            await Up(OneK, $"{D}/{name}");
            await Ok($"file tag {D}/{name} +{MissingFsid}");
            ids.Add(await Info($"{D}/{name}", "fxid"));
            await Ok($"rm -F {D}/{name}");
            await Fails($"stat {D}/{name}");
            Assert.Contains("status=pending_deletion", await Ok($"fileinfo fxid:{ids[^1]} -m"));
            await Ok($"rm fxid:{ids[^1]}");
            Assert.Contains($"(undeleted) $ {MissingFsid}", await Ok($"fileinfo fxid:{ids[^1]}"));
        }
        await Fails(Errno.AccessDenied, $"{Nobody} rm -F fxid:{ids[0]}");
        await Ok($"rm -F fxid:{ids[0]}");
        Assert.Contains("tombstone", await Fails($"fileinfo fxid:{ids[0]}"));
        await Fails(Errno.NoEntry, $"rm fxid:{ids[0]}");

        await Fails(Errno.NotPermitted, $"{Nobody} fs dropdeletion {MissingFsid}");
        await Ok($"fs dropdeletion {MissingFsid}");
        await IsGone(ids[1]);
    }

    [Fact]
    public async Task A26_The_replicas_of_a_removed_file_are_deleted_automatically()
    {
        await Up(OneK, $"{D}/f");
        var id = await Info($"{D}/f", "fxid");
        var fs = await Info($"{D}/f", "fsid");
        await Ok($"rm -F {D}/f");
        await Ok($"fs dropdeletion {fs}");
        await IsGone(id);
    }

    [Fact]
    public async Task A27_Fileinfo_shows_a_removed_file_as_detached()
    {
        await Up(OneK, $"{D}/f");
        await Ok($"file tag {D}/f +{MissingFsid}");
        var fid = await Info($"{D}/f", "fid");
        await Ok($"rm -F {D}/f");
        var line = await Ok($"fileinfo fid:{fid} -m");
        Assert.Equal(
            ("1", "f", "0", "1024"),
            (Value(line, "detached"), Value(line, "file"), Value(line, "pid"), Value(line, "size"))
        );
        Assert.Contains($"fsdel={MissingFsid}", line);
        using var json = System.Text.Json.JsonDocument.Parse(await Ok($"fileinfo fid:{fid} -j"));
        Assert.True(json.RootElement.GetProperty("detached").GetBoolean());
        Assert.DoesNotContain($"{D}/f", await Ok($"find -f {D}"));
        await Ok($"rm -F fid:{fid}");
        Assert.Contains("tombstone", await Fails($"fileinfo fid:{fid} -m"));
    }

    /// <summary>The id of a filesystem that does not exist and therefore never confirms a deletion.</summary>
    private const uint MissingFsid = 60000;

    /// <summary>Waits until the file record is removed, which happens when its last replica is deleted.</summary>
    private Task IsGone(string fxid) =>
        Eventually.Is(
            () => Instance.RunAsync($"fileinfo fxid:{fxid}"),
            o => o.Code == (int)Errno.NoEntry,
            "the record of the removed file goes"
        );

    [Fact]
    public async Task A17_Cd_and_ls_fail_for_a_missing_path()
    {
        Assert.NotEqual(0, (await Instance.RunAsync([], "cd /__none\n")).Code);
        await Fails("ls /__none");
        await Fails(Errno.NoEntry, $"ls -l {D}/missing");
    }
}

/// <inheritdoc/>
[Collection(WholeInstance.Name)]
public sealed class BasicNamespaceOnThree(ScenarioInstance instance) : BasicNamespace(instance);

/// <inheritdoc/>
[Collection(InstanceWithoutOne.Name)]
public sealed class BasicNamespaceOnTwo(ScenarioInstanceWithoutOne instance) : BasicNamespace(instance);
