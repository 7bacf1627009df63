namespace Eos.Program;

/// <summary>How this program starts itself.</summary>
internal static class ThisProgram
{
    /// <summary>The executable, and its assembly where the executable is `dotnet`.</summary>
    public static IReadOnlyList<string> Arguments { get; } =
        Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
            ? [Environment.ProcessPath!, typeof(ThisProgram).Assembly.Location]
            : [Environment.ProcessPath!];

    /// <summary>The instance in a folder, as the environment wants it.</summary>
    public static LocalInstance InstanceIn(string data, bool listens = false, bool anyPorts = false)
    {
        var seconds = int.TryParse(Home.Variable("EOS_UP_TIMEOUT"), out var given) && given > 0 ? given : 60;
        return new LocalInstance(data, [.. Arguments, "server"], TimeSpan.FromSeconds(seconds), Console.Error)
        {
            TakesAnyPorts = anyPorts || Home.Variable("EOS_ANY_PORTS") == "1",
            Listens = listens,
        };
    }
}
