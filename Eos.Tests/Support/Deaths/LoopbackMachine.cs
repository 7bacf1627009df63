namespace Eos.Tests.Support.Deaths;

/// <summary>
/// Lets a node on the loopback network lose packets and power, by <c>loopback_machine.py</c>. That works only in the
/// namespaces that <c>./eos chaos</c> creates when it runs as root.
/// </summary>
internal sealed class LoopbackMachine : IDisposable
{
    public const string Launcher = "/usr/bin/python3";

    private readonly TemporaryFolder _state = new();

    private LoopbackMachine() { }

    public static bool IsPossible { get; } = Environment.GetEnvironmentVariable("EOS_CHAOS_NETWORK") is not null;

    /// <summary>Moves a node's folder to a disk that can lose power. Returns null in other runs.</summary>
    public static LoopbackMachine? InstallIfPossible(string folder)
    {
        if (!IsPossible)
            return null;

        var machine = new LoopbackMachine();
        machine.Run("install", folder);
        return machine;
    }

    /// <summary>Adds an ext4 on a loop device, which loses power with the machine.</summary>
    public void AddDisk(string mountPoint) => Run("add-disk", mountPoint);

    /// <summary>Returns the arguments of <see cref="Launcher"/> that run a command on this machine.</summary>
    public string[] ArgumentsToRun(string[] command) => ArgumentsOf("run", command);

    public void Begin(SilentFault fault, int pid) => Run("begin", $"{pid}", fault.Argument);

    public void EndFault() => Run("end");

    public void Dispose()
    {
        Run("remove");
        _state.Dispose();
    }

    private void Run(string verb, params string[] arguments) =>
        TinyMount.Must(TinyMount.Run(Launcher, ArgumentsOf(verb, arguments)));

    private string[] ArgumentsOf(string verb, string[] arguments) =>
        ["-B", RepositoryFile.Path("Eos.Tests/Support/Deaths/loopback_machine.py"), verb, _state.Path, .. arguments];
}
