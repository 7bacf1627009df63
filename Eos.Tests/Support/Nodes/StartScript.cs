using System.Diagnostics;

namespace Eos.Tests.Support;

/// <summary>
/// A copy of the <c>./eos</c> script in a temporary folder, which runs this build instead of a published one.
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
        WriteProgram("bin/dotnet", "exit 0"); // Skips the build.
        _environment["PATH"] = $"{_folder.Of("bin")}:{Environment.GetEnvironmentVariable("PATH")}";
        _environment["TMPDIR"] = _folder.Of("tmp");
        Directory.CreateDirectory(_folder.Of("tmp"));
    }

    /// <summary>The path of the real <c>dotnet</c>, which a stub hides in the script's PATH.</summary>
    public static string Dotnet =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':')
            .Select(folder => Path.Combine(folder, "dotnet"))
            .First(File.Exists);

    /// <summary>Creates a copy of the script that runs this build.</summary>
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

    /// <summary>Runs a shell command in the script's folder, without waiting for its background processes.</summary>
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
