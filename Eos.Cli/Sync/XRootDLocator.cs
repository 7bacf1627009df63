using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>
/// Asks an XRootD redirector for its data servers. The library's POSIX interface has no such call, and hides the
/// failure of a server when it merges their listings. This class therefore calls the C++ interface of XRootD 5.
/// </summary>
internal sealed unsafe class XRootDLocator
{
    private const string SymbolPrefix = "_ZN5XrdCl",
        StringParameter = "RKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE";

    /// <summary>More than the size of any C++ object that is allocated here, in bytes.</summary>
    private const int ObjectSize = 1024;

    private readonly nint _library = NativeLibrary.Load("libXrdCl.so.3");
    private readonly void* _fileSystem = NativeMemory.AllocZeroed(ObjectSize);

    /// <param name="server">The URL of the server, without a path.</param>
    public XRootDLocator(string server)
    {
        var url = NativeMemory.AllocZeroed(ObjectSize);
        fixed (byte* text = Encoding.UTF8.GetBytes(server + '\0'))
            ((delegate* unmanaged<void*, byte*, void>)Export("3URLC1EPKc"))(url, text);
        ((delegate* unmanaged<void*, void*, byte, void>)Export("10FileSystemC1ERKNS_3URLEb"))(_fileSystem, url, 1);
    }

    public bool IsRedirector()
    {
        const uint isServer = 1,
            isManager = 2;
        var ask = (delegate* unmanaged<void*, uint**, ushort, Status>)Export(
            "10FileSystem8ProtocolERPNS_12ProtocolInfoEt"
        );
        uint* versionAndFlags;
        Check(ask(_fileSystem, &versionAndFlags, 0));

        // Some versions of the library leave both numbers in network byte order.
        var flags =
            versionAndFlags[0] > ushort.MaxValue
                ? BinaryPrimitives.ReverseEndianness(versionAndFlags[1])
                : versionAndFlags[1];
        NativeMemory.Free(versionAndFlags);
        return (flags & (isServer | isManager)) != isServer;
    }

    /// <summary>Returns the addresses of all data servers that export a path, whether or not they have it.</summary>
    public List<string> Locate(string path)
    {
        const int prefersNames = 0x100,
            intendsListing = 0x400;
        var locate = (delegate* unmanaged<void*, CppString*, int, Location***, ushort, Status>)Export(
            $"10FileSystem10DeepLocateE{StringParameter}NS_9OpenFlags5FlagsERPNS_12LocationInfoEt"
        );
        var bytes = Encoding.UTF8.GetBytes($"*{path}\0");
        Location** range;
        fixed (byte* text = bytes)
        {
            var argument = new CppString { Bytes = text, Length = bytes.Length - 1 };
            Check(locate(_fileSystem, &argument, prefersNames | intendsListing, &range, 0));
        }

        var addresses = new List<string>();
        for (var one = range[0]; one < range[1]; one++)
        {
            addresses.Add(Encoding.UTF8.GetString(one->Address.Bytes, (int)one->Address.Length));
            if (one->Address.Bytes != one->Address.Inline)
                NativeMemory.Free(one->Address.Bytes);
        }

        NativeMemory.Free(range[0]);
        NativeMemory.Free(range);
        return addresses;
    }

    private static void Check(Status status)
    {
        const uint notAuthorized = 3010;
        if (status.Severity != 0 || status.Code != 0) // A code without an error marks a partial result.
            throw new EosException(
                status.ServerError == notAuthorized ? Errno.AccessDenied : Errno.InputOutput,
                $"the server did not name all its data servers (XRootD code {status.Code}, error {status.ServerError})"
            );
    }

    private nint Export(string name) => NativeLibrary.GetExport(_library, SymbolPrefix + name);

    /// <summary>The layout of <c>std::string</c> in libstdc++.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct CppString
    {
        public byte* Bytes;
        public long Length;
        public fixed byte Inline[16];
    }

    /// <summary>The layout of <c>XrdCl::LocationInfo::Location</c>.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 40)]
    private struct Location
    {
        public CppString Address;
    }

    /// <summary>The layout of <c>XrdCl::XRootDStatus</c>, whose message is not used.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 40)]
    private struct Status
    {
        public ushort Severity;
        public ushort Code;
        public uint ServerError;
    }
}
