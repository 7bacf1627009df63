namespace Eos.Program;

/// <summary>Provides the command line with which this program starts copies of itself.</summary>
internal static class ThisProgram
{
    /// <summary>The executable, followed by the assembly path if the executable is <c>dotnet</c>.</summary>
    public static IReadOnlyList<string> Arguments { get; } =
        Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
            ? [Environment.ProcessPath!, typeof(ThisProgram).Assembly.Location]
            : [Environment.ProcessPath!];

    /// <summary>Returns the local instance in a directory, configured from environment variables.</summary>
    public static LocalInstance InstanceIn(string data, bool listens = false, bool anyPorts = false)
    {
        var seconds = int.TryParse(Home.Variable("EOS_UP_TIMEOUT"), out var given) && given > 0 ? given : 60;
        return new LocalInstance(data, [.. Arguments, "server"], TimeSpan.FromSeconds(seconds), Console.Error)
        {
            UsesFreePorts = anyPorts || Home.Variable("EOS_ANY_PORTS") == "1",
            Listens = listens,
        };
    }
}
