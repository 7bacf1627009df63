using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>Loads the native libraries that a node needs, which .NET would load only at their first use.</summary>
internal static class NativeLibraries
{
    /// <summary>Each library with the names under which it is searched, in order.</summary>
    public static IEnumerable<(string Title, string[] Names)> All =>
        OperatingSystem.IsLinux()
            ? [("SQLite", ["e_sqlite3"]), ("OpenSSL", ["libssl.so.3", "libssl.so.1.1", "libssl.so"])]
            : [("SQLite", ["e_sqlite3"])];

    /// <returns>The text for a successful check.</returns>
    /// <exception cref="EosException">ENOTSUP: the library is missing or does not fit this system.</exception>
    public static string Load(string title, string[] names)
    {
        var errors = "";
        foreach (var name in names)
        {
            try
            {
                NativeLibrary.Load(name, typeof(SqliteFile).Assembly, null);
                return $"{title} can be loaded";
            }
            catch (Exception e) when (e is DllNotFoundException or BadImageFormatException)
            {
                errors += e.Message;
            }
        }
        throw new EosException(Errno.NotSupported, $"{title} ({names[0]}) can't be loaded: {Explain(errors)}");
    }

    /// <summary>Words the errors of the dynamic linker, which .NET lists for every path that it has tried.</summary>
    public static string Explain(string errors) =>
        Regex.Matches(errors, @"GLIBC_(\d+\.\d+)[.\d]*' not found").Max(match => Version.Parse(match.Groups[1].Value))
            is { } version
            ? $"it needs glibc {version}; use a newer operating system"
            : "it is missing, damaged or built for another processor; install it again";
}
