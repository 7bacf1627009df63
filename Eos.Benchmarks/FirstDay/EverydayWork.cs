namespace Eos.Benchmarks;

/// <summary>One row of <see cref="EverydayBench"/>.</summary>
/// <param name="Key">The name on the command line.</param>
/// <param name="Script">Runs in the round's folder. <c>$COLD</c> is that folder on a second mount.</param>
/// <param name="Needs">The keys of the earlier steps whose results the script uses, also indirectly.</param>
internal sealed record EverydayStep(string Key, string Title, string Script, params string[] Needs);

/// <summary>The steps of everyday work, and the local data that they store.</summary>
/// <param name="Folder">The local folder for the data, which scripts find in <c>$DATA</c>.</param>
/// <param name="Percent">The amount of work. At 100, a tree has 600 files.</param>
internal sealed record EverydayWork(string Folder, int Percent)
{
    private const int TopFolders = 6;
    private const int FilesPerFolder = 10;
    private const string SumTree = "find . -type f | sort | xargs cat | cksum";

    public int Files => TopFolders * Percent;

    /// <summary>The steps in their order. One that writes ends with a sync, so it cannot leave work behind.</summary>
    public EverydayStep[] Steps =>
        [
            new("tar", "`tar x`", """tar -xf "$DATA/tree.tar" --no-same-owner; sync"""),
            new("find", "Cold `find -ls`", """find "$COLD/tree" -ls >/dev/null""", "tar"),
            new("cat", "Cold read of all files", $"""cd "$COLD/tree"; {SumTree} | cmp - "$DATA/tree.sum" """, "tar"),
            new("rsync", "`rsync -a`", """rsync -rlpt "$DATA/tree/" copy; sync"""),
            new(
                "writers",
                "Four `cp -r` at once",
                """mkdir four; seq 0 3 | xargs -P 4 -I % cp -r "$DATA/tree/%" four; sync"""
            ),
            new("clone", "`git clone`", """git clone --quiet "file://$DATA/repo" repo; sync"""),
            new("status", "`git status`", """changes=$(git -C repo status --porcelain); [ -z "$changes" ]""", "clone"),
            new(
                "commit",
                $"`git add` and `commit` of {Scale(50)} files",
                """cd repo; xargs sed -i 1s/^/x/ <"$DATA/edited"; git add .; git commit --quiet -m second; sync""",
                "clone"
            ),
            new("sqlite", $"{Scale(50)} SQLite commits", """sqlite3 -bail db <"$DATA/inserts.sql" """),
            new(
                "appends",
                $"{Scale(200)} appends, each closed",
                $"""for n in $(seq {Scale(200)}); do echo "line $n" >>log; done; sync"""
            ),
            new("write", $"Write {Scale(256)} MiB", """dd if="$DATA/large" of=large bs=1M conv=fsync status=none"""),
            new("read", $"Cold read of {Scale(256)} MiB", """cmp "$DATA/large" "$COLD/large" """, "write"),
            new("rm", "`rm -rf`", "rm -rf tree copy four large; sync", "tar", "rsync", "writers", "write"),
        ];

    public async Task CreateAsync()
    {
        var random = new Random(1);
        var names = Enumerable.Range(0, Files).Select(NameOf).ToList();
        foreach (var path in names.Select(name => $"{Folder}/tree/{name}"))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            await File.WriteAllTextAsync(path, random.GetHexString(DrawSize(random), lowercase: true));
        }

        var inserts = Enumerable.Range(1, Scale(50)).Select(n => $"INSERT INTO items VALUES ({n});");
        await File.WriteAllLinesAsync($"{Folder}/inserts.sql", inserts.Prepend("CREATE TABLE items (value);"));
        await File.WriteAllLinesAsync($"{Folder}/edited", names.Take(Scale(50)));
        await File.WriteAllTextAsync(
            $"{Folder}/gitconfig",
            "[user]\nname = Ann\nemail = ann@example.org\n[safe]\ndirectory = *\n[gc]\nauto = 0\n"
        );
        await RunAsync(
            $"""
            tar -cf tree.tar tree
            head -c {Scale(256)}M /dev/urandom >large
            cp -a tree repo
            (cd tree; {SumTree} >../tree.sum)
            cd repo; git init --quiet; git add .; git commit --quiet -m first
            """,
            Folder
        );
    }

    /// <summary>Runs a script, which must succeed. It does not see the caller's settings for Git.</summary>
    public Task RunAsync(string script, string folder, string coldFolder = "") =>
        new ExternalCommand(
            "bash",
            $"DATA={Folder}",
            $"COLD={coldFolder}",
            $"GIT_CONFIG_GLOBAL={Folder}/gitconfig",
            "GIT_CONFIG_NOSYSTEM=1"
        ).RunAsync(["-euo", "pipefail", "-c", $"cd \"$0\"; {script}", folder]);

    /// <summary>Draws a log-normal size with a median of 4 KB, as in a tree of source code.</summary>
    private static int DrawSize(Random random)
    {
        var normal = Math.Sqrt(-2 * Math.Log(1 - random.NextDouble())) * Math.Cos(Math.Tau * random.NextDouble());
        return 1 + (int)(4000 * Math.Exp(1.2 * normal));
    }

    private string NameOf(int file) => $"{file / Percent}/{file % Percent / FilesPerFolder}/{file}.txt";

    private int Scale(int count) => Math.Max(1, count * Percent / 100);
}
