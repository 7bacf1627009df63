using System.Diagnostics;

namespace Eos.Tests.Support;

/// <summary>
/// A copy of `./eos` in a folder of its own, with the program of this build behind it in place of a published one.
/// </summary>
internal sealed class StartScript : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, string?> _environment = new()
    {
        ["EOS_ANY_PORTS"] = "1",
        ["EOS_DATA"] = null,
        ["EOS_MGM_URL"] = null,
        ["EOS_KEYTAB"] = null,
        ["EOS_SOCKET"] = null,
        ["TMPDIR"] = null,
    };

    private StartScript()
    {
        File.Copy(RepositoryFile.Path("eos"), _folder.Of("eos"));
        WriteProgram("bin/eos", $"exec '{_folder.Of("eos")}' \"$@\"");
        WriteProgram("bin/dotnet", "exit 0"); // the build has nothing to do
        _environment["PATH"] = $"{_folder.Of("bin")}:{Environment.GetEnvironmentVariable("PATH")}";
        _environment["TMPDIR"] = _folder.Of("tmp");
        Directory.CreateDirectory(_folder.Of("tmp"));
    }

    /// <summary>The real program; in the script's PATH, one that does nothing comes first.</summary>
    public static string Dotnet =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':')
            .Select(folder => Path.Combine(folder, "dotnet"))
            .First(File.Exists);

    /// <summary>With the program of this build.</summary>
    public static StartScript OfThisBuild()
    {
        var script = new StartScript();

        script.WriteProgram("artifacts/host/eos", $"exec '{Dotnet}' '{Child.PathOf("eos.dll")}' \"$@\"");
        return script;
    }

    public string this[string variable]
    {
        set => _environment[variable] = value;
    }

    public string Of(string path) => _folder.Of(path);

    public void WriteProgram(string path, string text)
    {
        var file = Of(path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, "#!/usr/bin/env bash\n" + text + "\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    /// <summary>
    /// Runs a line as it is typed in the script's folder. What it leaves running does not keep this waiting.
    /// </summary>
    public async Task<Outcome> RunAsync(string line)
    {
        var output = Of("tmp/output");
        var error = Of("tmp/error");
        var start = new ProcessStartInfo(
            "bash",
            ["-c", $"cd '{Of(".")}' && {{ {line}\n}} >'{output}' 2>'{error}' </dev/null"]
        );
        foreach (var (name, value) in _environment)
            start.Environment[name] = value;
        using var process = System.Diagnostics.Process.Start(start)!;
        await process.WaitForExitAsync();
        return new Outcome(process.ExitCode, await File.ReadAllTextAsync(output), await File.ReadAllTextAsync(error));
    }

    public void Dispose() => _folder.Dispose();
}
