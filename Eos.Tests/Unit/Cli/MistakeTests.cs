using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Cli;

/// <summary>
/// Tests user errors with the real CLI and namespace rules. The exit code must be EOS's errno, and the message must
/// name the problem and the offending value.
/// </summary>
public class MistakeTests
{
    private readonly NamespaceInMemory _eos = new();
    private readonly StringWriter _output = new() { NewLine = "\n" };
    private readonly StringWriter _error = new() { NewLine = "\n" };

    public MistakeTests()
    {
        foreach (
            var (path, mode, uid) in new[]
            {
                ("d", 0x1edu, 0u),
                ("d/full", 0x1edu, 0u),
                ("open", 0x1ffu, 0u),
                ("open/mine", 0x1c0u, 4001u),
                ("open/theirs", 0x1c0u, 4002u),
            }
        )
            _eos.Must(h => new MakeDirectory(h, "/eos/dev/" + path, false, mode), uid);
        _eos.Put("/eos/dev/f");
        _eos.Put("/eos/dev/d/full/x");
        _eos.Must(h => new MakeLink(h, "/eos/dev/l1", "/eos/dev/l2", false));
        _eos.Must(h => new MakeLink(h, "/eos/dev/l2", "/eos/dev/l1", false));
    }

    // Invalid paths.
    [Theory]
    [InlineData("ls /eos/dev/none", 2, "/eos/dev/none: no such file or directory")]
    [InlineData("ls /eos/dev/f/below", 20, "/eos/dev/f: 'f' is not a directory")]
    [InlineData("ls /eos/dev/l1", 40, "/eos/dev/l1: more than 40 symbolic links")]
    [InlineData("stat /eos/dev/none", 14, "failed to stat /eos/dev/none")]
    [InlineData("stat /eos/dev/f/", 20, "/eos/dev/f: is not a directory")]
    [InlineData("mkdir /eos/dev/d", 17, "/eos/dev/d: 'd' exists")]
    [InlineData("mkdir /eos/dev/none/x", 2, "/eos/dev/none: no such file or directory")]
    [InlineData("mkdir -p /eos/dev/f/x", 20, "/eos/dev/f: 'f' is not a directory")]
    [InlineData("mkdir /eos/../..", 17, "/: file exists")]
    [InlineData("mkdir ''", 2, "a path is empty")]
    [InlineData("rm /eos/dev/none", 2, "/eos/dev/none: no such file 'none'")]
    [InlineData("rm /eos/dev/d", 21, "/eos/dev/d: 'd' is a directory")]
    [InlineData("rm -r --no-confirmation /eos", 1, "/eos: too close to the root")]
    [InlineData("rm /eos/d*/x", 22, "wildcards are allowed only in the last component of a path: /eos/d*/x")]
    [InlineData("rm /eos/dev/nope*", 2, "no match for /eos/dev/nope*")]
    [InlineData("rmdir /eos/dev/d", 39, "/eos/dev/d: directory not empty")]
    [InlineData("rmdir /", 16, "/: the root directory can't be removed")]
    [InlineData("cat /eos/dev/d", 21, "/eos/dev/d: is a directory")]
    [InlineData("mv /eos/dev/none /eos/dev/x", 2, "/eos/dev/none: no such file or directory")]
    [InlineData("mv /eos/dev/d /eos/dev/d/full/y", 22, "/eos/dev/d: a directory cannot be moved below itself")]
    [InlineData("mv /eos/dev/d /eos/dev/f", 20, "/eos/dev/f")]
    [InlineData("mv / /eos/x", 16, "/: the root directory can't be renamed")]
    [InlineData("file rename /eos/dev/f /eos/dev/d", 17, "'d' exists")]
    [InlineData("ln /eos/dev/f /eos/dev/d", 17, "/eos/dev/f")]
    [InlineData("touch /eos/dev/d", 21, "/eos/dev/d")]
    [InlineData("touch /eos/dev/none/x", 2, "/eos/dev/none")]
    [InlineData("touch /eos/dev/none/", 2, "/eos/dev/none/: no such directory")]
    [InlineData("touch /eos/dev/f/", 20, "/eos/dev/f: is not a directory")]
    [InlineData("touch /eos/dev/d/", 21, "/eos/dev/d: is a directory")]
    [InlineData("rm /eos/dev/f/", 20, "/eos/dev/f: is not a directory")]
    [InlineData("rm /eos/dev/none/", 2, "/eos/dev/none/: no such directory")]
    [InlineData("cat /eos/dev/f/", 20, "/eos/dev/f: is not a directory")]
    [InlineData("file drop /eos/dev/f/ 1", 20, "/eos/dev/f: is not a directory")]
    [InlineData("file touch -l /eos/dev/f/", 20, "/eos/dev/f: is not a directory")]
    [InlineData("ln /eos/dev/none/ /eos/dev/f", 2, "/eos/dev/none/: no such directory")]
    [InlineData("ln /eos/dev/d/ /eos/dev/f", 17, "/eos/dev/d: file exists")]
    [InlineData("ln /eos/.. /eos/dev/f", 17, "/: file exists")]
    [InlineData("cd /eos/dev/f", 20, "/eos/dev/f is not a directory")]
    [InlineData("find /eos/dev/none", 2, "/eos/dev/none")]
    [InlineData("du /eos/dev/none", 2, "/eos/dev/none")]
    [InlineData("cp /nonexistent /eos/dev/d/", 2, "cannot read /nonexistent")]
    [InlineData("cp /eos/dev/d /tmp/", 21, "/eos/dev/d is a directory (use -r)")]
    [InlineData("cp /tmp/a /tmp/b", 22, "neither /tmp/a nor /tmp/b is in the namespace")]
    [InlineData("fileinfo fxid:zz", 22, "'fxid:zz' is not a valid file or directory id")]
    [InlineData("fileinfo fid:12345", 2, "fid:12345")]
    public Task An_invalid_path_fails_with_its_errno_and_message(string line, int code, string text) =>
        Fails(line, code, text);

    // Overlong or malformed names.
    [Theory]
    [InlineData(
        "mkdir",
        "/eos/dev/",
        'n',
        256,
        36,
        "name 'nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn…' is 256 bytes long; the limit is 255"
    )]
    [InlineData("touch", "/eos/dev/", 'ü', 128, 36, "is 256 bytes long; the limit is 255")]
    [InlineData("ls", "/eos", '/', 4093, 0, "")]
    [InlineData("ls", "/eos/\u00fc", 'x', 4090, 36, "path is 4097 bytes long; the limit is 4096")]
    [InlineData("mkdir", "/eos/dev/a", '\0', 1, 22, "cannot contain '/' or NUL")]
    [InlineData("mkdir", "/eos/dev/a", '\ud800', 1, 22, "path is not valid Unicode")]
    public async Task Overlong_or_malformed_names_and_paths_are_rejected(
        string verb,
        string start,
        char filling,
        int times,
        int code,
        string text
    )
    {
        var path = start + new string(filling, times);
        Assert.Equal(code, await RunAsync([verb, path]));
        Assert.Contains(text, _error.ToString());
    }

    [Fact]
    public async Task A_name_of_the_max_length_is_accepted()
    {
        Assert.Equal(0, await RunAsync(["mkdir", "/eos/dev/" + new string('n', 255)]));
        Assert.Equal(0, await RunAsync(["touch", "/eos/dev/" + new string('ü', 127)]));
    }

    // Missing permissions.
    [Theory]
    [InlineData("mkdir /eos/dev/d/x", 1, "/eos/dev/d/x: no write permission in the directory")]
    [InlineData("touch /eos/dev/d/y", 1, "/eos/dev/d/y: no write permission")]
    [InlineData("ls /eos/dev/open/theirs", 13, "/eos/dev/open/theirs: no permission to read")]
    [InlineData("cat /eos/dev/open/theirs/x", 13, "no permission to read")]
    [InlineData("find /eos/dev/open", 13, "no permissions to read directory /eos/dev/open/theirs")]
    [InlineData("rm /eos/dev/d/full/x", 1, "/eos/dev/d/full/x: no write permission")]
    [InlineData("rm -r /eos/dev/d/full", 1, "/eos/dev/d/full/x: no write permission")]
    [InlineData("rm -F /eos/dev/open/mine", 1, "only root may bypass the recycle bin")]
    [InlineData("chmod 777 /eos/dev/d", 1, "/eos/dev/d: no permission to change the mode")]
    [InlineData("chown 4002 /eos/dev/open/mine", 1, "no permission to change the owner")]
    [InlineData("attr set sys.acl=u:1:rwx /eos/dev/open/mine", 1, "no permission to change 'sys.acl'")]
    [InlineData("quota set -u 5 -v 1G -p /eos/dev/d", 1, "/eos/dev/d: you are not a quota administrator")]
    [InlineData("space ls nonsense -x", 22, "ls has no option -x")]
    [InlineData("config dump", 1, "config dump: you don't have the required privileges")]
    [InlineData("motd /dev/null", 1, "motd set: you don't have the required privileges")]
    public Task A_missing_permission_fails_with_its_errno_and_message(string line, int code, string text) =>
        Fails("-r 4001 4001 " + line, code, text);

    // Invalid commands, options and values.
    [Theory]
    [InlineData("nonsense /eos/dev", 22, "unknown command 'nonsense'; run 'eos help' for a list of commands")]
    [InlineData("sahre ls", 22, "unknown command 'sahre'; did you mean 'share'?")]
    [InlineData("-j permision who /eos --all", 22, "unknown command 'permision'; did you mean 'permissions'?")]
    [InlineData("mout here", 22, "did you mean 'mount'?")]
    [InlineData("share ad /eos/dev --with bob", 22, "share has no command 'ad'; did you mean 'add'?")]
    [InlineData("recycle restor /eos/dev/f", 22, "recycle has no command 'restor'; did you mean 'restore'?")]
    [InlineData("ls --nonsense /eos/dev", 22, "ls has no option --nonsense")]
    [InlineData("stat", 22, "usage: stat [options] <path>")]
    [InlineData(
        "stat /eos/dev/f /eos/dev/d",
        22,
        "stat: unexpected argument '/eos/dev/d'; usage: stat [options] <path>"
    )]
    [InlineData("mv /eos/dev/f", 22, "usage: mv [options] <old> <new>")]
    [InlineData("-r 1", 22, "eos: -r needs <user group>")]
    [InlineData("-r nosuch nosuch ls /eos", 22, "no such user: 'nosuch'")]
    [InlineData("--timeout soon ls /eos", 22, "invalid timeout 'soon': expected a positive number of seconds")]
    [InlineData("chmod 999 /eos/dev/d", 22, "'999' is not an octal mode")]
    [InlineData("chmod g+q /eos/dev/d", 22, "or a symbolic one such as g+rwX")]
    [InlineData("chmod --files 700 /eos/dev/d", 22, "--files requires -r")]
    [InlineData("chown nosuchuser /eos/dev/d", 22, "unknown user 'nosuchuser'")]
    [InlineData("attr set user.a /eos/dev/d", 22, "attr set needs key=value, not 'user.a'")]
    [InlineData("attr set nonsense=1 /eos/dev/d", 22, "/eos/dev/d: 'nonsense' is not a valid attribute name")]
    [InlineData("attr set sys.acl=illegal /eos/dev/d", 22, "'illegal' is not a valid ACL rule")]
    [InlineData("attr get user.none /eos/dev/d", 61, "attribute 'user.none' of /eos/dev/d is not set")]
    [InlineData("attr nonsense", 22, "attr has no command 'nonsense'; use one of fold, get, link, ls, rm, set, unlink")]
    [InlineData("attr", 22, "attr requires a subcommand: fold, get, link, ls, rm, set, unlink")]
    [InlineData("acl -l /eos/dev/d", 61, "/eos/dev/d has no ACL entries")]
    [InlineData("acl nonsense /eos/dev/d", 22, "'nonsense' is not a valid ACL rule")]
    [InlineData("find --name ( /eos/dev", 22, "'(' is not a valid regular expression")]
    [InlineData("find -name *.txt /eos/dev", 22, @"not wildcards; use --name '\.txt$'")]
    [InlineData("find -name ?un[!0]*.x* /eos/dev", 22, @"use --name '^.un[^0].*\.x'")]
    [InlineData("find --name * file:/tmp", 22, "use --name '.'")]
    [InlineData("find --maxdepth -1 /eos/dev", 22, "find: invalid value '-1' for --maxdepth")]
    [InlineData("find -uid nosuch /eos/dev", 22, "'nosuch' is neither a number nor a known name")]
    [InlineData("file drop /eos/dev/f x", 22, "file drop: invalid fsid 'x'")]
    [InlineData("file tag /eos/dev/f 12", 22, "'12' is not a valid location; use +fsid, -fsid or ~fsid")]
    [InlineData("quota set -v 1G -p /eos/dev/d", 22, "specify either a user (-u) or a group (-g)")]
    [InlineData("quota set -u 1 -v lots -p /eos/dev/d", 22, "'lots' is not a valid size")]
    [InlineData("recycle restore nonsense", 22, "'nonsense' is not a valid restore key")]
    [InlineData("recycle config --lifetime 10", 22, "lifetime must be a duration of at least 60 s")]
    [InlineData("cp --jobs 0 /eos/dev/f /tmp/x", 22, "--jobs must be between 1 and 256")]
    [InlineData("cp --rate 0 /eos/dev/f /tmp/x", 22, "--rate must be above 0 MB/s")]
    [InlineData("cp -a -k /eos/dev/f /tmp/x", 22, "-a (append) and -k (do not overwrite) cannot be combined")]
    [InlineData("map link a b", 22, "map link takes two absolute paths")]
    public Task An_invalid_argument_fails_with_its_errno_and_message(string line, int code, string text) =>
        Fails(line, code, text);

    private async Task Fails(string line, int code, string text)
    {
        Assert.True(Eos.Cli.Shell.ArgumentSplitter.TrySplit(line, out var args, out _));
        var found = await RunAsync(args);
        Assert.True(found == code, $"eos {line}: {found}\n{_output}{_error}");
        Assert.Contains(text, _error.ToString());
        Assert.EndsWith($"(errc={code}) ({((Errno)code).Text()})\n", _error.ToString());
    }

    private async Task<int> RunAsync(IReadOnlyList<string> args)
    {
        _output.GetStringBuilder().Clear();
        _error.GetStringBuilder().Clear();
        var terminal = new Terminal(_output, _error, new MemoryStream(), new MemoryStream(), false, false);
        await using var session = new Session(
            terminal,
            options => new EosClient(
                new LinkInMemory(_eos),
                options.Claim with
                {
                    Uid = 0,
                    Gid = 0,
                    Name = "root",
                    Host = "here",
                }
            ),
            new Names("/nonexistent", "/nonexistent")
        );
        return await new CommandLine(session, args.FirstOrDefault()).RunAsync(
            args,
            inShell: false,
            CancellationToken.None
        );
    }
}
