using Eos.Kernel;

namespace Eos.Program;

/// <summary>Locates the user's local instances when a command does not specify a directory.</summary>
/// <param name="Folder">The directory with the default instance and the path of the last one started.</param>
/// <param name="Checkout">The source checkout whose script started this program, or null if it is installed.</param>
internal sealed record Home(string Folder, string? Checkout)
{
    /// <summary>The data directory of the packaged system service.</summary>
    public const string ServiceData = "/var/lib/eos";

    public static Home ForCurrentUser { get; } =
        Variable("EOS_CHECKOUT") is { } checkout
            ? new(Path.Combine(checkout, ".eos"), checkout)
            : new(Path.Combine(Variable("XDG_STATE_HOME") ?? Path.Combine(UserFolder, ".local", "state"), "eos"), null);

    /// <summary>The command by which the user runs this program.</summary>
    public string Command => Checkout is null ? "eos" : "./eos";

    /// <summary>The data directory for a new instance.</summary>
    public string DefaultData => Path.GetFullPath(Variable("EOS_DATA") ?? Path.Combine(Folder, "data"));

    /// <summary>The data directory of the current instance: <c>EOS_DATA</c>, or else the last one started.</summary>
    public string CurrentData =>
        Variable("EOS_DATA") is null && TextFile.Read(CurrentFile) is { } current ? current : DefaultData;

    /// <summary>The data directory for <c>eos server</c>, or null if there is no default for this user.</summary>
    public string? ServerData => Variable("EOS_DATA") ?? (Environment.UserName == "eos" ? ServiceData : null);

    private static string UserFolder =>
        Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);

    private string CurrentFile => Path.Combine(Folder, "current");

    /// <summary>Returns an environment variable, or null if it is unset or empty.</summary>
    public static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    /// <summary>
    /// Makes an instance the default for later commands, unless the home is inside its data directory.
    /// </summary>
    public void MakeCurrent(string data)
    {
        if (Folder.StartsWith(data + Path.DirectorySeparatorChar, StringComparison.Ordinal))
            return;
        try
        {
            Directory.CreateDirectory(Folder);
            TextFile.Write(CurrentFile, data);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine(
                $"eos: other commands find this instance by EOS_DATA={data} only: {ErrorText.Of(e)}"
            );
        }
    }
}
