using System.Runtime.CompilerServices;

namespace Eos.Tests.Support;

/// <summary>A test that needs a FUSE mount and the given programs.</summary>
public sealed class FuseFactAttribute : FactAttribute
{
    public FuseFactAttribute(params string[] programs) =>
        Skip = MountedInstance.CanMount
            ? Child.Missing(
                $"needs the programs {string.Join(", ", ["fusermount3", .. programs])}",
                ["fusermount3", .. programs]
            )
            : "needs root with the right to mount, and /dev/fuse";

    /// <summary>The min Linux version. The test is skipped on older kernels.</summary>
    public string MinKernel
    {
        get;
        init
        {
            field = value;
            if (Environment.OSVersion.Version < Version.Parse(value))
                Skip ??= $"not supported here: needs Linux {value}";
        }
    } = "";
}

/// <summary>Three nodes with two mounts of /eos/dev: $A through the first node, $B by HTTP through another.</summary>
public class MountedInstance : IAsyncLifetime
{
    private const string Start = """
        chmod 755 .; mkdir a b spool
        eos up --nodes 3 --fs $DISKS_PER_NODE > up.log; eos chmod 2777 /eos/dev
        eos mount a --path /eos/dev --allow-other --spool spool
        token=$(eos token --path /eos/dev/ --tree --permission rwxm --owner root --group root --expires $((EPOCHSECONDS + 9000)))
        echo $token > token
        EOSAUTHZ=$token eos mount b --spool spool --path /eos/dev --mgm "$(eos status | grep -o ' http=[^ ]*' | tail -n +2 | sed 's, http=,http://,' | paste -sd,)"
        """;

    private const string RemoveSnapshots = """
        eos tree rm --snapshots /eos/dev
        while [[ $(eos snapshot ls -m) ]]; do sleep 0.2; done
        """;

    private StartScript? _script;
    private int _runs;

    public static bool CanMount { get; } = Environment.IsPrivilegedProcess && TryMount();

    internal int DisksPerNode { get; init; } = 1;

    /// <summary>Extra environment variables for the nodes, the mounts and the scripts.</summary>
    internal (string Name, string? Value)[] Variables { get; init; } = [];

    /// <summary>Whether the instance keeps its default tree with snapshots.</summary>
    protected virtual bool HasSnapshots => true;

    public async Task InitializeAsync()
    {
        if (!CanMount || Child.Missing("", "fusermount3") is not null)
            return;

        _script = StartScript.OfThisBuild();
        _script["XDG_STATE_HOME"] = _script.Of("state");
        _script["EOS_DATA"] = _script.Of("data");
        _script["ROOT"] = _script.Of(".");
        _script["REPOSITORY"] = Path.GetDirectoryName(RepositoryFile.Path("eos"))!;
        _script["DISKS_PER_NODE"] = $"{DisksPerNode}";
        foreach (var (name, value) in Variables)
            _script[name] = value ?? "";
        try
        {
            await RunScriptAsync(Start);
            _script["TOKEN"] = (await File.ReadAllTextAsync(_script.Of("token"))).Trim();
            if (!HasSnapshots)
                await RunScriptAsync(RemoveSnapshots);
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    public async Task DisposeAsync()
    {
        if (_script is null)
            return;

        await _script.RunAsync(
            "grep -o \"$PWD/[^ ]* fuse.eos\" /proc/mounts | while read -r at _; do fusermount3 -uz $at; done; eos down"
        );
        if (Deaths.LoopbackMachine.IsPossible)
            await _script.RunAsync("umount --lazy data/node?");
        _script.Dispose();
        _script = null;
    }

    /// <summary>
    /// Runs bash commands, all of which must succeed, in the empty local folder <c>$L</c>. A new directory is available
    /// as <c>$A</c> and <c>$B</c> on the mounts, and as <c>$E</c> in the instance. <c>$TOKEN</c> logs other clients in.
    /// </summary>
    public Task RunAsync(string lines, [CallerLineNumber] int line = 0) => RunForOutputAsync(lines, line);

    /// <summary>
    /// Runs commands that kill the process <c>$NODE</c>, and starts that node again. Their <c>$A</c> is a new mount
    /// through that node, because the shared one may have failed over in an earlier test.
    /// </summary>
    public Task RunWithNodeKillAsync(string lines, [CallerLineNumber] int line = 0) =>
        RunAsync(
            $"""
            mkdir m; eos mount m --path $E; A=$L/m NODE=$(eos status | grep -oP '^node1 pid=\K\d+')
            trap 'eos up' EXIT
            {lines}
            trap - EXIT; eos up; eos umount m; soon lacks stat.active=offline eos fs ls -m
            """,
            line
        );

    /// <summary>Runs commands like <see cref="RunAsync"/> and returns their output.</summary>
    public Task<string> RunForOutputAsync(string lines, int line = 0) =>
        RunScriptAsync(
            $$"""
            export L=$(mktemp -d $PWD/t{{line}}-XXXX); N=${L##*/}; export A=$PWD/a/$N B=$PWD/b/$N E=/eos/dev/$N
            chmod 755 $L; mkdir -m 777 $A; cd $L
            is() { [ "$1" = "$2" ] || { echo "line ${BASH_LINENO[0]}: '$2' is not '$1'" >&2; exit 1; }; }
            fails() { local why=$1; shift; ! said=$("$@" 2>&1) && [[ $said = *"$why"* ]] || is "error $why" "$said"; }
            source $REPOSITORY/Eos.Tests/Support/checks.sh
            soon() { local waited_ms=0; while ((waited_ms < 60000)); do ! "$@" || return 0; backoff; done; "$@"; }
            as() { setpriv --reuid "$1" --regid "$1" --clear-groups "${@:2}"; }
            {{lines}}
            """
        );

    /// <summary>Checks whether FUSE can be mounted, using a temporary mount namespace.</summary>
    private static bool TryMount()
    {
        const string script = """
            exec 3<>/dev/fuse && mount -cin -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 probe "$0"
            """;
        using var folder = new TemporaryFolder();
        return TinyMount.Run("timeout", "-s", "KILL", "60", "unshare", "-m", "sh", "-c", script, folder.Path) is "";
    }

    private async Task<string> RunScriptAsync(string text)
    {
        const string strict = """
            set -eEuo pipefail; trap 'echo "failed: $BASH_COMMAND" >&2' ERR
            export LC_ALL=C PATH=$PWD/artifacts/host:$PATH:/usr/sbin
            """;
        var file = _script!.Of($"lines{Interlocked.Increment(ref _runs)}");
        await File.WriteAllTextAsync(file, $"{strict}\n{text}\n");
        var outcome = await _script.RunAsync($"timeout -s KILL 540 bash '{file}' > '{file}.out' 2> '{file}.err'");
        var output = await File.ReadAllTextAsync($"{file}.out");
        Assert.True(outcome.Code == 0, $"{outcome.Code}: {await File.ReadAllTextAsync($"{file}.err")}\n{output}");
        return output;
    }
}
